// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.alerts.rules.AlertReceiver;
import io.rhizome.node.queue.HttpPoster;
import io.rhizome.node.resources.AlertChecks;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Sends messages to receivers over HTTP, with this node's secrets. Thread-safe; blocks. */
final class ReceiverClient implements AlertOutbox.Sender {
  private static final String ALERTS_PATH = "/api/v2/alerts";
  private static final String BASIC = "Basic ";

  private final HttpPoster http = new HttpPoster(Duration.ofSeconds(12));
  private final NodeSecrets secrets;
  private final String nodeName;

  ReceiverClient(NodeSecrets secrets, String nodeName) {
    this.secrets = secrets;
    this.nodeName = nodeName;
  }

  @Override
  public int send(AlertReceiver receiver, List<AlertNotice> notices)
      throws IOException, InterruptedException {
    JsonNode body =
        receiver.alertmanager()
            ? AlertMessages.forAlertmanager(notices, Instant.now())
            : AlertMessages.forWebhook(receiver.name(), nodeName, notices);
    return http.post(
        url(receiver), headers(receiver), "application/json", body.toString().getBytes(UTF_8));
  }

  /** Throws if this node lacks a secret of the receiver. */
  void checkSecrets(AlertReceiver receiver) throws IOException {
    var unusedUrl = url(receiver);
    var unusedHeaders = headers(receiver);
  }

  private URI url(AlertReceiver receiver) throws IOException {
    String text =
        receiver.urlSecret().isEmpty() ? receiver.url() : secrets.read(receiver.urlSecret());
    URI url =
        AlertChecks.parseUrl(text)
            .orElseThrow(
                () ->
                    new IOException(
                        "the secret '"
                            + receiver.urlSecret()
                            + "' must hold an HTTP URL without a user or password"));
    return receiver.alertmanager() ? alertsUrl(url) : url;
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

  private Map<String, String> headers(AlertReceiver receiver) throws IOException {
    if (receiver.tokenSecret().isEmpty()) {
      return Map.of();
    }
    String token = secrets.read(receiver.tokenSecret());
    return Map.of(
        "Authorization",
        token.startsWith(BASIC)
            ? BASIC
                + Base64.getEncoder()
                    .encodeToString(token.substring(BASIC.length()).getBytes(UTF_8))
            : "Bearer " + token);
  }
}
