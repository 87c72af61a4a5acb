// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static io.rhizome.node.engines.ScriptedServer.STREAM_HEAD;
import static io.rhizome.node.engines.ScriptedServer.answer;
import static io.rhizome.node.engines.ScriptedServer.chunk;
import static io.rhizome.node.engines.ScriptedServer.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import io.netty.channel.EventLoop;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.engines.RecordedResponse;
import io.rhizome.node.engines.ScriptedServer;
import io.rhizome.node.engines.probe.EngineInspector;
import io.rhizome.node.engines.probe.EnginePage;
import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.StreamHandle;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineHttpTest {
  private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(2);
  private static final EngineHttp HTTP = new EngineHttp(LOOPS, Runnable::run);

  private final RecordedResponse reply = new RecordedResponse();

  @AfterAll
  static void stop() {
    HTTP.close();
    LOOPS.close();
  }

  private StreamHandle send(ScriptedServer server) {
    return send(server.address());
  }

  private StreamHandle send(EngineAddress engine) {
    EngineRequest request =
        new EngineRequest(
            "POST",
            "/v1/chat/completions",
            Map.of("content-type", "application/json", "authorization", "Bearer of-the-client"),
            "{\"model\":\"a\"}".getBytes(StandardCharsets.UTF_8));
    return HTTP.send(HTTP.currentLoop(), engine, "secret", request, reply);
  }

  @Test
  void deliversChunksOnlyOnDemand() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> {
          write(out, STREAM_HEAD);
          write(out, chunk("one"));
          self.clientLeft.get();
        })) {
      StreamHandle call = send(server);

      assertThat(reply.next()).isEqualTo("head 200 text/event-stream");
      assertThat(reply.events).isEmpty();
      call.request(2);
      assertThat(reply.next()).isEqualTo("chunk one");
      call.cancel();
      assertThat(reply.next()).startsWith("CANCELLED");
    }
  }

  @ParameterizedTest
  @CsvSource({"0", "1"})
  void answersOnTheEventLoopOfTheCaller(int index) throws Exception {
    EventLoop loop = LOOPS.of(index);
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer("200 OK", "{}")))) {
      loop.submit(() -> send(server)).get().request(1);

      assertThat(reply.next()).startsWith("head 200");
      assertThat(reply.next()).isEqualTo("chunk {}");
      assertThat(reply.chunkThreads).singleElement().matches(loop::inEventLoop);
    }
  }

  @Test
  void answersOnTheGivenEventLoopIfAnotherOneSends() throws Exception {
    EventLoop loop = LOOPS.of(0);
    EngineRequest request = new EngineRequest("GET", "/", Map.of(), new byte[0]);
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer("200 OK", "{}")))) {
      LOOPS.of(1).execute(() -> HTTP.send(loop, server.address(), "", request, reply).request(1));

      assertThat(reply.next()).startsWith("head 200");
      assertThat(reply.next()).isEqualTo("chunk {}");
      assertThat(reply.chunkThreads).singleElement().matches(loop::inEventLoop);
    }
  }

  /** Threat model: an attached engine cannot "see clients' keys". */
  @Test
  void sendsTheBytesOfTheClientWithTheKeyOfTheEngine() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer("200 OK", "{}")))) {
      send(server).request(10);

      assertThat(server.requests.take())
          .startsWith("POST /v1/chat/completions HTTP/1.1\r\n")
          .containsIgnoringCase("authorization: Bearer secret")
          .doesNotContain("of-the-client")
          .endsWith("\r\n\r\n{\"model\":\"a\"}");
      assertThat(reply.next()).isEqualTo("head 200 application/json");
      assertThat(reply.next()).isEqualTo("chunk {}");
      assertThat(reply.next()).isEqualTo("completed");
    }
  }

  @Test
  void closesTheConnectionOfACancelledRequestBeforeItsFirstByte() throws Exception {
    try (ScriptedServer server = new ScriptedServer((out, self) -> self.clientLeft.get())) {
      StreamHandle call = send(server);
      server.requests.take();

      call.cancel();

      assertThat(reply.next()).startsWith("CANCELLED");
      assertThat(server.clientLeft).succeedsWithin(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    }
  }

  @Test
  void closesTheConnectionOfACancelledStream() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> {
          write(out, STREAM_HEAD + chunk("one"));
          self.clientLeft.get();
        })) {
      StreamHandle call = send(server);
      reply.next();

      call.cancel();

      assertThat(server.clientLeft).succeedsWithin(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    }
  }

  @Test
  void withholdsTheHeadIfTheStreamBreaksBeforeTheFirstBodyByte() throws Exception {
    try (ScriptedServer server = new ScriptedServer((out, self) -> write(out, STREAM_HEAD))) {
      send(server).request(10);

      assertThat(reply.next()).startsWith("MAY_HAVE_RUN the engine closed");
    }
  }

  @Test
  void holdsTheOpeningOfAStreamUntilTheAnswerBegins() throws Exception {
    String opening = "event: response.created\ndata: {\"error\":null}\n\n: ping\n\n";
    String start = STREAM_HEAD + chunk(opening.substring(0, 9)) + chunk(opening.substring(9));
    String error = "event: error\ndata: {\"message\":\"the engine died\"}\n\n";
    String token = "event: response.output_text.delta\ndata: {}\n\n";
    for (String rest : List.of("", chunk(error) + chunk(""))) {
      try (ScriptedServer server = new ScriptedServer((out, self) -> write(out, start + rest))) {
        send(server).request(10);

        assertThat(reply.next()).startsWith("MAY_HAVE_RUN the engine ");
      }
    }
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, start + chunk(token) + chunk("")))) {
      send(server).request(10);

      assertThat(reply.next()).startsWith("head 200");
      assertThat(reply.next()).isEqualTo("chunk " + opening + token);
    }
  }

  @Test
  void reportsABrokenStream() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, STREAM_HEAD + chunk("one")))) {
      send(server).request(10);

      assertThat(reply.next()).startsWith("head 200");
      assertThat(reply.next()).isEqualTo("chunk one");
      assertThat(reply.next()).startsWith("MAY_HAVE_RUN the engine closed");
    }
  }

  @Test
  void skipsAnInterimResponseAndReadsABodyThatEndsWithItsConnection() throws Exception {
    String answer =
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nall";
    try (ScriptedServer server = new ScriptedServer((out, self) -> write(out, answer))) {
      send(server).request(10);

      assertThat(reply.next()).isEqualTo("head 200 text/plain");
      assertThat(reply.next()).isEqualTo("chunk all");
      assertThat(reply.next()).isEqualTo("completed");
    }
  }

  @Test
  void sendsTheNextRequestOnTheSameConnectionAndClosesItWhenIdle() throws Exception {
    try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      EngineAddress engine = EngineAddress.parse("http://127.0.0.1:" + port.getLocalPort());
      EngineInspector.Pages pages = HTTP.pages(engine, "");
      CompletableFuture<EnginePage> second =
          CompletableFuture.completedFuture("/first")
              .thenComposeAsync(pages::get, LOOPS.of(0))
              .thenCompose(first -> pages.get("/second"));

      try (Socket connection = port.accept()) {
        connection.setSoTimeout((int) TimeUnit.SECONDS.toMillis(Patience.LIMIT_SECONDS));
        for (String path : List.of("/first", "/second")) {
          assertThat(ScriptedServer.readRequest(connection.getInputStream()))
              .startsWith("GET " + path);
          String head = STREAM_HEAD.replaceFirst("\r\n", "\r\nKeep-Alive: timeout=5\r\n");
          write(connection.getOutputStream(), head + chunk(path) + chunk(""));
        }

        assertThat(second.get().body()).isEqualTo("/second");
        assertThat(connection.getInputStream().read()).isEqualTo(-1);
      }
    }
  }

  @Test
  void tellsASilentServerFromOneThatSpeaksNoHttp() throws Exception {
    try (ScriptedServer silent = new ScriptedServer((out, self) -> self.clientLeft.get());
        ScriptedServer other = new ScriptedServer((out, self) -> write(out, "SSH-2.0\r\n\r\n"))) {
      assertThat(HTTP.post(silent.address(), "", "/", "{}", Duration.ofMillis(1)).get().state())
          .isEqualTo(EngineState.SILENT);
      assertThat(HTTP.pages(other.address(), "").get("/").get().state())
          .isEqualTo(EngineState.UNSUPPORTED);
    }
  }

  @Test
  @Tag("slow")
  void sendsNothingToAServerWhoseCertificateIsNotTrusted() throws Exception {
    try (Server server =
        Server.builder()
            .https(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .tlsSelfSigned()
            .serviceUnder("/", (ctx, request) -> HttpResponse.of(200))
            .build()) {
      server.start().join();
      EngineAddress engine = EngineAddress.parse("https://127.0.0.1:" + server.activeLocalPort());

      send(engine);

      assertThat(reply.next()).startsWith("UNAVAILABLE the engine cannot be reached");
      assertThat(
              HTTP.post(engine, "", "/", "{}", Duration.ofSeconds(Patience.LIMIT_SECONDS))
                  .get()
                  .body())
          .contains("SSLHandshakeException");
    }
  }

  @Test
  void refusesAKeyThatIsNoValidHeaderWithoutQuotingIt() throws Exception {
    try (ScriptedServer server = new ScriptedServer((out, self) -> {})) {
      EnginePage page = HTTP.pages(server.address(), "secret\r\nother: 1").get("/").get();

      assertThat(page.body()).contains("not valid in HTTP").doesNotContain("secret");
    }
  }

  @Test
  void keepsThePathAndTheHeadersOfARequestFromChangingItsFraming() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer("200 OK", "{}")))) {
      Map<String, String> headers =
          Map.of("Transfer-Encoding", "chunked", "Content-Length", "9", "X-Id", "a\r\nchunked: 1");
      EngineRequest request = new EngineRequest("POST", "/ä b\r\n#?c=%20", headers, new byte[0]);

      HTTP.send(LOOPS.current(), server.address(), "", request, reply);

      assertThat(server.requests.take())
          .startsWith("POST /%C3%A4%20b%0D%0A%23?c=%20 HTTP/1.1\r\n")
          .contains("content-length: 0\r\n")
          .doesNotContain("chunked");
    }
  }

  @Test
  void refusesWhenNothingListens() throws Exception {
    ScriptedServer server = new ScriptedServer((out, self) -> {});
    server.close();

    send(server);

    assertThat(reply.next()).startsWith("UNAVAILABLE the engine cannot be reached");
  }

  @ParameterizedTest
  @CsvSource({
    "503 Unavailable, loading model, OVERLOADED",
    "429 Too Many, later, OVERLOADED",
    "404 Not Found, no such model, UNAVAILABLE",
    "401 Unauthorized, wrong key, UNAVAILABLE",
    "400 Bad Request, This model's maximum context length is 512 tokens, UNSUITABLE",
    "500 Error, Failed to parse messages: Missing 'role' in message, UNSUITABLE",
    "500 Error, Failed to parse tools: Unsupported tool type, UNSUITABLE",
    "501 Not Implemented, not_supported_error, UNSUITABLE",
    "500 Error, out of memory, MAY_HAVE_RUN"
  })
  void mapsErrorsThatAnotherEngineMightAvoidToFailureKinds(String status, String body, String kind)
      throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer(status, body)))) {
      send(server);

      assertThat(reply.next())
          .startsWith(kind + " the engine answered " + status.substring(0, 3))
          .endsWith(status.startsWith("401") ? "it refuses the node's key" : body);
    }
  }

  @Test
  void passesOnTheErrorsOfTheClient() throws Exception {
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> write(out, answer("400 Bad Request", "no messages")))) {
      send(server).request(10);

      assertThat(reply.next()).isEqualTo("head 400 application/json");
      assertThat(reply.next()).isEqualTo("chunk no messages");
      assertThat(reply.next()).isEqualTo("completed");
    }
  }

  @Test
  void appliesBackpressureToTheEngine() throws Exception {
    Semaphore written = new Semaphore(0);
    String large = "x".repeat(100_000);
    try (ScriptedServer server =
        new ScriptedServer((out, self) -> {
          write(out, STREAM_HEAD);
          for (int i = 0; i < 1_000; i++) {
            write(out, chunk(large));
            written.release();
          }
        })) {
      StreamHandle call = send(server);
      reply.next();

      // The engine can write what the buffers of both sockets take, then it has to wait.
      while (written.tryAcquire(500, TimeUnit.MILLISECONDS)) {}
      assertThat(server.clientLeft).isNotDone();
      assertThat(reply.events).isEmpty();
      call.request(1_000_000);
      assertThat(written.tryAcquire(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
    }
  }
}
