// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.problem.Severity;
import java.time.Duration;
import java.util.List;

/**
 * A Receiver document.
 *
 * @param regions empty for all regions that no receiver names
 */
public record AlertReceiver(
    String name,
    boolean alertmanager,
    Webhook webhook,
    List<String> regions,
    Severity minSeverity) {

  static AlertReceiver of(String name, JsonNode spec) {
    return new AlertReceiver(
        name,
        spec.path("type").asText().equals("alertmanager"),
        Webhook.of(spec, "url"),
        spec.path("regions").valueStream().map(JsonNode::asText).toList(),
        Severity.parse(spec.path("minSeverity").asText("info")));
  }

  /**
   * The time between reminders. Alertmanager forgets an alert without them, and tells no one of
   * them.
   */
  public long repeatMillis() {
    return (alertmanager ? Duration.ofMinutes(2) : Duration.ofHours(4)).toMillis();
  }
}
