// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.alerts.rules.AlertTracker;
import io.rhizome.v1.ProblemInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The bodies that receivers get. */
final class AlertMessages {
  /** Alertmanager ends an alert this long after its last reminder, so four may be lost. */
  private static final Duration VALID_FOR = Duration.ofMinutes(10);

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private AlertMessages() {}

  /** The body of Alertmanager's {@code POST /api/v2/alerts}. */
  static ArrayNode forAlertmanager(List<AlertNotice> notices, Instant now) {
    ArrayNode alerts = JSON.arrayNode();
    for (AlertNotice notice : notices) {
      alerts.add(alert(notice, now.plus(VALID_FOR).toString()));
    }
    return alerts;
  }

  /**
   * The body that Alertmanager sends to its own webhooks, with a {@code text} for chat services.
   */
  static ObjectNode forWebhook(String receiver, String sender, List<AlertNotice> notices) {
    ObjectNode message =
        JSON.objectNode().put("version", "4").put("receiver", receiver).put("sender", sender);
    message.put("status", status(notices.stream().allMatch(AlertNotice::getResolved)));
    message.put(
        "text", notices.stream().map(AlertMessages::line).collect(Collectors.joining("\n")));
    message.put("groupKey", "rhizome").put("truncatedAlerts", 0).put("externalURL", "");
    List.of("groupLabels", "commonLabels", "commonAnnotations").forEach(message::putObject);
    ArrayNode alerts = message.putArray("alerts");
    for (AlertNotice notice : notices) {
      alerts.add(
          alert(notice, "0001-01-01T00:00:00Z")
              .put("status", status(notice.getResolved()))
              .put(
                  "fingerprint", HexFormat.of().toHexDigits(AlertTracker.idOf(notice.getAlert()))));
    }
    return message;
  }

  private static String status(boolean resolved) {
    return resolved ? "resolved" : "firing";
  }

  private static String line(AlertNotice notice) {
    ProblemInfo problem = notice.getAlert().getProblem();
    String about = problem.getKind() + " " + problem.getSubject() + ": " + problem.getSummary();
    return notice.getResolved()
        ? "RESOLVED " + about
        : problem.getSeverity().toUpperCase(Locale.ROOT) + " " + about + "; " + problem.getRemedy();
  }

  private static ObjectNode alert(AlertNotice notice, String endIfFiring) {
    ProblemInfo problem = notice.getAlert().getProblem();
    ObjectNode alert = JSON.objectNode();
    alert
        .putObject("labels")
        .put("alertname", notice.getAlert().getRule())
        .put("kind", problem.getKind())
        .put("subject", problem.getSubject())
        .put("site", problem.getSite())
        .put("region", notice.getAlert().getRegion())
        .put("severity", problem.getSeverity())
        .removeIf(value -> value.asText().isEmpty());
    alert
        .putObject("annotations")
        .put("summary", problem.getSummary())
        .put("remedy", problem.getRemedy());
    long since = Math.min(notice.getAlert().getSinceMillis(), notice.getTimeMillis());
    alert.put("startsAt", Instant.ofEpochMilli(since).toString());
    return alert.put(
        "endsAt",
        notice.getResolved()
            ? Instant.ofEpochMilli(notice.getTimeMillis()).toString()
            : endIfFiring);
  }
}
