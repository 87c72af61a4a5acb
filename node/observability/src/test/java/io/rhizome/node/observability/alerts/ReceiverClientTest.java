// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.v1.AlertInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReceiverClientTest {
  /** The refusal of the Google Chat API v1, as its users quote it in 2019 and in 2025. */
  private static final String UNKNOWN_FIELD =
      """
      {"error": {"code": 400, "status": "INVALID_ARGUMENT", "message":
       "Invalid JSON payload received. Unknown name \\"version\\" at 'message': Cannot find field."}}
      """;

  @AutoClose private final OutboundHttp http = new OutboundHttp(Map.of(), NodeRuntime.system());
  private final List<JsonNode> messages = new CopyOnWriteArrayList<>();
  private final HttpServer server;
  private final ReceiverClient client;

  ReceiverClientTest(@TempDir Path directory) throws IOException {
    client =
        new ReceiverClient(
            new NodeSecrets(directory, Map.of(), DiskSeal.NONE),
            "node-1",
            http,
            InstantSource.system());
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void answer(HttpExchange exchange) throws IOException {
    JsonNode message = new ObjectMapper().readTree(exchange.getRequestBody());
    messages.add(message);
    String path = exchange.getRequestURI().getPath();
    boolean unknownField = path.equals("/chat") && message.size() > 1;
    exchange.sendResponseHeaders(unknownField || path.equals("/refusing") ? 400 : 200, 0);
    exchange.getResponseBody().write((unknownField ? UNKNOWN_FIELD : "{}").getBytes(UTF_8));
    exchange.close();
  }

  private int send(String path, String node, boolean resolved) throws Exception {
    Webhook webhook = Webhook.at("http://127.0.0.1:" + server.getAddress().getPort() + path);
    AlertInfo.Builder alert =
        AlertInfo.newBuilder()
            .setRule("problems")
            .setProblem(ProblemKind.DISK_FULL.of(node, "a", "full", "delete").toMessage());
    return client
        .send(
            new AlertReceiver("eu", false, webhook, List.of(), Severity.INFO),
            List.of(AlertNotice.newBuilder().setAlert(alert).setResolved(resolved).build()))
        .status();
  }

  @Test
  void theEndOfAnAlertClosesOnlyItsOwnGroup() throws Exception {
    send("/pager", "n1", false);
    send("/pager", "n2", false);
    send("/pager", "n2", true);

    JsonNode ended = messages.get(2);
    assertThat(ended.path("status").asText()).isEqualTo("resolved");
    assertThat(ended.get("groupKey"))
        .isEqualTo(messages.get(1).get("groupKey"))
        .isNotEqualTo(messages.get(0).get("groupKey"));
    assertThat(ended.at("/groupLabels/subject").asText()).isEqualTo("n2");
    assertThat(ended.at("/alerts/0/labels")).isEqualTo(ended.get("commonLabels"));
    assertThat(ended.at("/commonAnnotations/summary").asText()).isEqualTo("full");
  }

  @Test
  void aChatThatRefusesUnknownFieldsGetsOnlyTheTextUntilItsUrlChanges() throws Exception {
    assertThat(send("/chat", "n1", false)).isEqualTo(200);
    assertThat(send("/chat", "n1", true)).isEqualTo(200);
    send("/pager", "n1", false);

    assertThat(messages)
        .map(message -> message.has("alerts"))
        .containsExactly(true, false, false, true);
    assertThat(messages.get(2).path("text").asText()).isEqualTo("RESOLVED disk-full n1: full");
  }

  @Test
  void anyOtherRefusalStands() throws Exception {
    assertThat(send("/refusing", "n1", false)).isEqualTo(400);
    assertThat(messages).hasSize(1);
  }
}
