// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.base.outbound.HttpTarget;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Sends messages to receivers over HTTP, with this node's secrets. Thread-safe; blocks. */
final class ReceiverClient implements AlertOutbox.Sender {
  private static final String ALERTS_PATH = "/api/v2/alerts";
  private static final Duration POST_LIMIT = Duration.ofSeconds(12);

  /** The words with which Google Chat refuses a message that has more than its own fields. */
  private static final Pattern UNKNOWN_FIELD = Pattern.compile("Unknown name|Cannot find field");

  /** The URL of each receiver that has refused unknown fields, and gets only the text. */
  private final Map<String, URI> chatUrls = new ConcurrentHashMap<>();

  private final OutboundHttp http;
  private final InstantSource wall;
  private final NodeSecrets secrets;
  private final String nodeName;

  ReceiverClient(NodeSecrets secrets, String nodeName, OutboundHttp http, InstantSource wall) {
    this.http = http;
    this.wall = wall;
    this.secrets = secrets;
    this.nodeName = nodeName;
  }

  @Override
  public PostResponse send(AlertReceiver receiver, List<AlertNotice> notices)
      throws IOException, InterruptedException {
    HttpTarget target = target(receiver);
    if (receiver.alertmanager()) {
      return post(target, AlertMessages.forAlertmanager(notices, wall.instant()));
    }
    AlertNotice notice = Objects.requireNonNull(Iterables.getOnlyElement(notices));
    if (!target.url().equals(chatUrls.get(receiver.name()))) {
      PostResponse answer =
          post(target, AlertMessages.forWebhook(receiver.name(), nodeName, notice));
      if (answer.status() != 400
          || !UNKNOWN_FIELD.matcher(new String(answer.body(), UTF_8)).find()) {
        return answer;
      }
    }
    PostResponse answer = post(target, AlertMessages.forChat(notice));
    if (answer.status() == 400) {
      chatUrls.remove(receiver.name());
    } else {
      chatUrls.put(receiver.name(), target.url());
    }
    return answer;
  }

  private PostResponse post(HttpTarget target, JsonNode body)
      throws IOException, InterruptedException {
    return http.post(target, "application/json", body.toString().getBytes(UTF_8), POST_LIMIT);
  }

  /** Throws if this node lacks a secret of the receiver. */
  void checkSecrets(AlertReceiver receiver) throws IOException {
    var _ = target(receiver);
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
