// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rhizome.node.Patience;
import io.rhizome.node.serving.ports.rest.connection.PlainTextRefusal;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Old clients, proxies and browsers: what they send that other clients do not. */
class HttpClientsTest {

  private static final String INFER = "/v2/models/echo/infer";
  private static final String H2C =
      "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABkAAQAAP__\r\n";

  @AutoClose private static final RestFixture node = new RestFixture();

  @Test
  void aClientOfHttp10NeedsNoHostAndReadsToTheEndOfTheStream() {
    // Armeria would let every client wait for three seconds, so one quick answer is enough.
    await().until(HttpClientsTest::nanosToAnswerHttp10, nanos -> nanos < 2_500_000_000L);
  }

  private static long nanosToAnswerHttp10() throws IOException {
    long start = System.nanoTime();
    assertThat(untilEnd("GET /v2/health/live HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"))
        .startsWith("HTTP/1.1 200 ")
        .endsWith("\r\n\r\n{\"live\":true}");
    return System.nanoTime() - start;
  }

  @Test
  void aLargeAnswerToHttp10IsNotChunked() throws Exception {
    String answer = untilEnd(post(INFER, "1.0", "", numbers(50_000)));

    assertThat(answer).startsWith("HTTP/1.1 200 ").endsWith(",1.0]}]}");
    assertThat(answer).containsIgnoringCase("connection: close").doesNotContain("chunked");
  }

  @Test
  void aClientThatClosesReadsTheAnswerToATooLargeBody() throws Exception {
    String body = "x".repeat(RestFixture.MAX_BYTES * 3);

    assertThat(untilEnd(post(INFER, "1.1", "Connection: close\r\n", body)))
        .startsWith("HTTP/1.1 413 ")
        .endsWith("(request.maxBytes)\"}");
  }

  @Test
  void aClientThatExpects100ContinueIsNotUpgradedToHttp2() throws Exception {
    String request = post(INFER, "1.1", H2C + "Expect: 100-continue\r\n", numbers(2));
    int body = request.indexOf("\r\n\r\n") + 4;
    try (Socket socket = connect()) {
      send(socket, request.substring(0, body));
      assertThat(read(socket, 25)).isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
      send(socket, request.substring(body));
      assertThat(read(socket, 12)).isEqualTo("HTTP/1.1 200");
    }
  }

  @Test
  void aShortAnswerComesInOnePiece() throws Exception {
    try (Socket socket = connect()) {
      for (int i = 0; i < 20; i++) {
        send(socket, "GET /v2 HTTP/1.1\r\nHost: localhost\r\n\r\n");
        byte[] piece = new byte[4096];
        int length = socket.getInputStream().read(piece);
        assertThat(new String(piece, 0, length, ISO_8859_1)).endsWith("]}");
      }
    }
  }

  @Test
  void urlsMayBeWrittenAsProxiesWriteThem() throws Exception {
    for (String path :
        List.of(
            "/v2/models/echo/",
            "/v2//models///echo",
            "/v2/models/%65cho",
            "/v2/models/echo?from=proxy",
            "http://127.0.0.1/v2/models/echo",
            "https://localhost:443/v2/models/echo/")) {
      assertThat(get(path)).as(path).startsWith("HTTP/1.1 200 ").contains("\"name\":\"echo\"");
    }
    assertThat(get("http://127.0.0.1")).startsWith("HTTP/1.1 200 ").contains("Ollama is running");
    assertThat(untilEnd(post(INFER + "/", "1.0", "", numbers(2)))).startsWith("HTTP/1.1 200 ");
  }

  @Test
  void balancersGetAnAnswerAtTheRoot() throws Exception {
    for (String method : List.of("GET", "HEAD", "OPTIONS")) {
      assertThat(untilEnd(method + " / HTTP/1.0\r\n\r\n")).as(method).startsWith("HTTP/1.1 200 ");
    }
  }

  @Test
  void aClientInPlainTextIsToldThatThePortSpeaksTls() {
    EmbeddedChannel port = new EmbeddedChannel(new PlainTextRefusal());
    port.writeInbound(Unpooled.copiedBuffer("GET /v2 HTTP/1.1\r\n", ISO_8859_1));
    ByteBuf answer = port.readOutbound();
    assertThat(answer.toString(ISO_8859_1)).startsWith("HTTP/1.1 400 ").contains("use https://");
    assertThat(port.isOpen()).isFalse();

    EmbeddedChannel other = new EmbeddedChannel(new PlainTextRefusal());
    ByteBuf tlsRecord = Unpooled.wrappedBuffer(new byte[] {22, 3, 1});
    other.writeInbound(tlsRecord);
    ByteBuf passedOn = other.readInbound();
    assertThat(passedOn).isEqualTo(tlsRecord);
  }

  @Test
  void everyPathThatTheOpenApiDocumentHasIsServed() throws Exception {
    JsonNode paths = RestFixture.json(node.get("/openapi.json")).path("paths");

    assertThat(paths).hasSizeGreaterThan(20);
    for (var path : paths.properties()) {
      String real =
          path.getKey()
              .replace("{model}", "echo")
              .replace("{file}", "main.js")
              .replaceAll("\\{\\w+}", "3");
      for (var method : (Iterable<String>) path.getValue()::fieldNames) {
        HttpResponse<byte[]> answer =
            node.send(
                node.to(real)
                    .method(method.toUpperCase(Locale.ROOT), HttpRequest.BodyPublishers.noBody())
                    .build());
        assertThat(new String(answer.body(), ISO_8859_1))
            .as(method + " " + real)
            .doesNotContain("no such path")
            .doesNotContain("takes another method");
      }
    }
  }

  private static String numbers(int count) {
    return "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[%d],\"data\":[%s1]}]}"
        .formatted(count, "1,".repeat(count - 1));
  }

  private static String post(String path, String version, String headers, String body) {
    return "POST %s HTTP/%s\r\nHost: localhost\r\nContent-Length: %d\r\n%s\r\n%s"
        .formatted(path, version, body.length(), headers, body);
  }

  private static String get(String target) throws IOException {
    return untilEnd("GET " + target + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  }

  private static Socket connect() throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
    socket.setSoTimeout((int) Patience.LIMIT.toMillis());
    return socket;
  }

  private static void send(Socket socket, String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(ISO_8859_1));
  }

  private static String read(Socket socket, int length) throws IOException {
    InputStream in = socket.getInputStream();
    return new String(in.readNBytes(length), ISO_8859_1);
  }

  private static String untilEnd(String request) throws IOException {
    try (Socket socket = connect()) {
      send(socket, request);
      return read(socket, Integer.MAX_VALUE);
    }
  }
}
