// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.alerts.rules.AlertReceiver;
import io.rhizome.node.outbound.HttpAnswer;
import io.rhizome.node.outbound.HttpTarget;
import io.rhizome.node.outbound.OutboundHttp;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Sends messages to receivers over HTTP, with this node's secrets. Thread-safe; blocks. */
final class ReceiverClient implements AlertOutbox.Sender {
  private static final String ALERTS_PATH = "/api/v2/alerts";
  private static final Duration POST_LIMIT = Duration.ofSeconds(12);

  private final NodeSecrets secrets;
  private final String nodeName;

  ReceiverClient(NodeSecrets secrets, String nodeName) {
    this.secrets = secrets;
    this.nodeName = nodeName;
  }

  @Override
  public HttpAnswer send(AlertReceiver receiver, List<AlertNotice> notices)
      throws IOException, InterruptedException {
    JsonNode body =
        receiver.alertmanager()
            ? AlertMessages.forAlertmanager(notices, Instant.now())
            : AlertMessages.forWebhook(receiver.name(), nodeName, notices);
    return OutboundHttp.shared()
        .post(target(receiver), "application/json", body.toString().getBytes(UTF_8), POST_LIMIT);
  }

  /** Throws if this node lacks a secret of the receiver. */
  void checkSecrets(AlertReceiver receiver) throws IOException {
    var unused = target(receiver);
  }

  private HttpTarget target(AlertReceiver receiver) throws IOException {
    HttpTarget base = receiver.webhook().target(secrets);
    return receiver.alertmanager()
        ? new HttpTarget(alertsUrl(base.url()), base.ca(), base.headers())
        : base;
  }

  /**
   * Adds the path of alerts to an Alertmanager's base URL. {@link URI#resolve} would drop the
   * query, and take a path that starts with two slashes for another host.
   */
  static URI alertsUrl(URI base) {
    String path = base.getRawPath().replaceFirst("/+$", "");
    return URI.create(
        base.getScheme()
            + "://"
            + base.getRawAuthority()
            + (path.endsWith(ALERTS_PATH) ? path : path + ALERTS_PATH)
            + (base.getRawQuery() == null ? "" : "?" + base.getRawQuery()));
  }
}
