// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.LIMIT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.node.mesh.inbound.ConnectionLimit;
import io.rhizome.node.policy.access.Role;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The HTTP port while all connections that it keeps are taken. */
@Tag("slow")
class ManyConnectionsTest {
  private static final String INFER = "/v2/models/echo/infer";
  private static final String LIVE = "GET /v2/health/live HTTP/1.1\r\nHost: localhost\r\n\r\n";
  private static final String BODY =
      "{\"inputs\":[{\"name\":\"x\",\"shape\":[1],\"datatype\":\"FP32\",\"data\":[1]}]}";

  @AutoClose private final RestFixture node = new RestFixture(HttpClient.Version.HTTP_2);
  private final List<Socket> sockets = new ArrayList<>();

  @AfterEach
  void closeSockets() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
    sockets.add(socket);
    socket.setSoTimeout((int) LIMIT.toMillis());
    return socket;
  }

  private void takeKeptConnections() throws IOException {
    for (int i = 0; i < ConnectionLimit.MAX_KEPT; i++) {
      awaitTurn(connect());
    }
  }

  /** Waits for the node now and then, or a slow machine would shed the connections as overload. */
  private void awaitTurn(Socket socket) throws IOException {
    if (sockets.size() % 100 == 0) {
      socket.getOutputStream().write(LIVE.getBytes(US_ASCII));
      assertThat(socket.getInputStream().read()).isEqualTo('H');
    }
  }

  /** Sends the head of a request on a new connection. */
  private Socket begin(String key, String... headers) throws IOException {
    Socket socket = connect();

    socket
        .getOutputStream()
        .write(
            "POST %s HTTP/1.1\r\nHost: localhost\r\nx-api-key: %s\r\nContent-Length: %d\r\n%s\r\n"
                .formatted(INFER, key, BODY.length(), String.join("", headers))
                .getBytes(US_ASCII));
    return socket;
  }

  private static String readToEnd(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), US_ASCII);
  }

  @Test
  void servesSpareConnectionsAndRejectsFurtherOnesBeforeTheirBodies() throws IOException {
    node.policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");
    String key = node.policy.key("acme", Role.CLIENT);
    takeKeptConnections();
    Socket spare = begin(key);
    for (int i = 1; i < ConnectionLimit.MAX_KEPT / 4; i++) {
      Socket waiting = begin(key, "Expect: 100-continue\r\n");
      assertThat(waiting.getInputStream().read()).isEqualTo('H');
    }

    assertThat(readToEnd(begin(key)))
        .startsWith("HTTP/1.1 429")
        .contains("retry-after: 1", "retry-after-ms: ", "too many open connections");
    assertThat(readToEnd(begin("wrong"))).startsWith("HTTP/1.1 401").doesNotContain("too many");

    spare.getOutputStream().write(BODY.getBytes(US_ASCII));
    assertThat(readToEnd(spare)).startsWith("HTTP/1.1 200").contains("connection: close");
  }

  @Test
  void answersOnASpareConnectionOfHttp2() throws Exception {
    takeKeptConnections();
    node.executor.hangs = true;

    CompletableFuture<HttpResponse<byte[]>> answer = node.begin(INFER, BODY.getBytes(US_ASCII));
    await().atMost(LIMIT).until(() -> !node.executor.waiting.isEmpty());
    node.executor.waiting.remove().run();

    assertThat(answer.join().statusCode()).isEqualTo(200);
  }

  @Test
  void endsASpareConnectionOfHttp2AfterItsResponse() throws IOException {
    takeKeptConnections();
    // These only shorten the idle time, which ConnectionLimitTest checks.
    for (int i = 0; i < ConnectionLimit.MAX_KEPT / 8; i++) {
      assertThat(begin("", "Expect: 100-continue\r\n").getInputStream().read()).isEqualTo('H');
    }
    Socket spare = connect();
    String settings = "000000040000000000";
    String getRootOfLocalhost = "00000e010500000001" + "8286840109" + "6c6f63616c686f7374";

    spare.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    spare.getOutputStream().write(HexFormat.of().parseHex(settings + getRootOfLocalhost));

    String headersOfFirstStream = "010400000001";
    assertThat(HexFormat.of().formatHex(spare.getInputStream().readAllBytes()))
        .contains(headersOfFirstStream);
  }

  @Test
  void losesNoResponseOfHttp2ToTheEndOfASpareConnection() throws Exception {
    takeKeptConnections();

    for (int i = 0; i < 200; i++) {
      assertThat(node.begin(INFER, BODY.getBytes(US_ASCII)).join().statusCode()).isEqualTo(200);
    }
  }
}
