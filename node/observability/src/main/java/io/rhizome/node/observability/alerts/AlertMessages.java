// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.observability.alerts.rules.AlertTracker;
import io.rhizome.v1.ProblemInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;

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
   * Receivers keep one incident for each group, so each alert is a group of its own.
   */
  static ObjectNode forWebhook(String receiver, String sender, AlertNotice notice) {
    String fingerprint = HexFormat.of().toHexDigits(AlertTracker.idOf(notice.getAlert()));
    ObjectNode alert =
        alert(notice, "0001-01-01T00:00:00Z")
            .put("status", status(notice.getResolved()))
            .put("fingerprint", fingerprint);
    ObjectNode message =
        forChat(notice)
            .put("version", "4")
            .put("receiver", receiver)
            .put("sender", sender)
            .put("status", status(notice.getResolved()))
            .put("groupKey", "rhizome:" + fingerprint)
            .put("truncatedAlerts", 0)
            .put("externalURL", "");
    message.set("groupLabels", alert.get("labels"));
    message.set("commonLabels", alert.get("labels"));
    message.set("commonAnnotations", alert.get("annotations"));
    message.putArray("alerts").add(alert);
    return message;
  }

  /** The body for a chat service that refuses the fields it does not know. */
  static ObjectNode forChat(AlertNotice notice) {
    return JSON.objectNode().put("text", line(notice));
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
