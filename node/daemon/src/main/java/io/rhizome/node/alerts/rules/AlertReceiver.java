// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts.rules;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.problem.Severity;
import java.time.Duration;
import java.util.List;

/**
 * A Receiver document. Absent texts are empty.
 *
 * @param regions empty for all regions that no receiver names
 */
public record AlertReceiver(
    String name,
    boolean alertmanager,
    String url,
    String urlSecret,
    String tokenSecret,
    List<String> regions,
    Severity minSeverity) {

  static AlertReceiver of(String name, JsonNode spec) {
    return new AlertReceiver(
        name,
        spec.path("type").asText().equals("alertmanager"),
        spec.path("url").asText(),
        spec.path("urlSecret").asText(),
        spec.path("tokenSecret").asText(),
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
