// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.EventLoop;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class ResponseWriterTest {
  private static final String GET = "GET / HTTP/1.1\r\nHost: localhost\r\n";

  @AutoClose private static final EventLoops LOOPS = NodeRuntime.system().eventLoops(1);

  private final EventLoop loop = LOOPS.of(0);
  private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
  private final Socket client = new Socket();
  private final Server server =
      RestConnections.accept(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), null, null, LOOPS)
          .requestTimeoutMillis(0)
          .service("/", (ctx, request) -> serve(ctx))
          .build();

  private record Answer(
      ServiceRequestContext ctx, HttpResponseWriter response, ResponseWriter writer) {
    void begin(String text) {
      writer.writeHead(ResponseHeaders.of(200));
      write(text);
    }

    void send(String text) {
      begin(text);
      response.close();
    }

    void write(String text) {
      assertThat(writer.tryWrite(text.getBytes(US_ASCII))).isTrue();
    }
  }

  private HttpResponse serve(ServiceRequestContext ctx) {
    HttpResponseWriter response = HttpResponse.streaming();
    answers.add(
        new Answer(
            ctx,
            response,
            new ResponseWriter(
                response,
                ctx.log().partial().channel(),
                StreamHandle.NONE,
                (status, headers) -> ResponseHeaders.of(status))));
    return response;
  }

  @BeforeEach
  void connect() throws IOException {
    server.start().join();
    client.setSoTimeout((int) TimeUnit.SECONDS.toMillis(Patience.LIMIT_SECONDS));
    client.connect(Objects.requireNonNull(server.activePort()).localAddress());
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    server.close();
  }

  private Answer ask(String request) throws IOException, InterruptedException {
    client.getOutputStream().write((request + "\r\n").getBytes(US_ASCII));
    return Objects.requireNonNull(answers.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS));
  }

  private void onLoop(Runnable task) {
    loop.submit(task).syncUninterruptibly();
  }

  /** Reads to the end of the connection, and shortens each head to a bar. */
  private String readBodies() throws IOException {
    return new String(client.getInputStream().readAllBytes(), US_ASCII)
        .replaceAll("(?s)HTTP/1.1 200 .*?\r\n\r\n", "|");
  }

  @Test
  void keepsTheOrderOfChunksFromTheLoopAndFromOtherThreads() throws Exception {
    Answer answer = ask(GET + "Connection: close\r\n");
    onLoop(() -> answer.begin("a".repeat(26)));
    answer.write("b");
    onLoop(() -> answer.write("c"));
    answer.response().close();

    assertThat(readBodies())
        .isEqualTo("|1a\r\n" + "a".repeat(26) + "\r\n1\r\nb\r\n1\r\nc\r\n0\r\n\r\n");
  }

  @Test
  void keepsPipelinedAnswersApart() throws Exception {
    Answer first = ask(GET);
    Answer second = ask(GET);
    onLoop(() -> {
      first.begin("a");
      second.begin("x");
      first.write("b");
      first.response().close();
    });
    onLoop(() -> {
      assertThat(first.writer().tryWrite(new byte[] {'!'})).isFalse();
      second.write("y");
      second.response().close();
    });
    second.response().whenComplete().join();
    client.shutdownOutput();

    assertThat(readBodies())
        .isEqualTo("|1\r\na\r\n1\r\nb\r\n0\r\n\r\n|1\r\nx\r\n1\r\ny\r\n0\r\n\r\n");
  }

  /** Reads to the end, and shortens each head to its status, with "!" if it announces that end. */
  private String readAnswers() throws IOException {
    return Pattern.compile("(?s)HTTP/1.1 (\\d+) .*?\r\n\r\n")
        .matcher(new String(client.getInputStream().readAllBytes(), US_ASCII))
        .replaceAll(
            head -> head.group(1) + (head.group().contains("connection: close") ? "!" : " "));
  }

  private static String chunked(char body) {
    return "1\r\n" + body + "\r\n0\r\n\r\n";
  }

  @Test
  void answersAPipelinedRequestThatEndsTheConnection() throws Exception {
    Answer first = ask(GET);
    Answer second = ask(GET + "Connection: close\r\n\r\n" + GET);
    onLoop(() -> first.send("a"));
    first.ctx().log().whenComplete().join();
    onLoop(() -> second.send("b"));

    assertThat(readAnswers()).isEqualTo("200 " + chunked('a') + "200!" + chunked('b'));
    assertThat(answers).isEmpty();
  }

  @Test
  void keepsTheChunkSizesOfAnAnswerBeforeARequestOfHttp10() throws Exception {
    Answer first = ask(GET);
    Answer second = ask("GET / HTTP/1.0\r\n");
    onLoop(() -> first.send("a"));
    onLoop(() -> second.send("b"));

    assertThat(readAnswers()).isEqualTo("200 " + chunked('a') + "200!b");
  }

  @Test
  void refusesAMalformedRequestAfterTheAnswerBeforeIt() throws Exception {
    Answer first = ask(GET + "\r\nnonsense\r\n");
    onLoop(() -> first.send("a"));

    assertThat(readAnswers()).startsWith("200 " + chunked('a') + "400!");
  }

  @Test
  void answersAllRunningRequestsBeforeTheServerEndsTheConnection() throws Exception {
    Answer first = ask(GET);
    Answer second = ask(GET);
    onLoop(() -> second.send("b"));
    var _ = first.ctx().initiateConnectionShutdown();
    onLoop(() -> first.send("a"));

    assertThat(readAnswers()).isEqualTo("200 " + chunked('a') + "200!" + chunked('b'));
  }

  @Test
  void sendsNoChunkSizesToAClientOfHttp10() throws Exception {
    Answer answer = ask("GET / HTTP/1.0\r\n");
    onLoop(() -> answer.begin("a"));
    answer.response().close();

    assertThat(readBodies()).isEqualTo("|a");
  }

  @Test
  void asksForMoreOnlyWhenTheClientHasRead() throws Exception {
    int bytes = 32 << 20; // More than the buffers of two sockets take.
    Answer answer = ask(GET);
    CompletableFuture<Boolean> consumed = new CompletableFuture<>();
    onLoop(() -> {
      answer.begin("a".repeat(bytes));
      answer.writer().whenConsumed(() -> consumed.complete(true));
    });
    client.getInputStream().skipNBytes(1);
    onLoop(() -> assertThat(consumed).isNotDone());

    client.getInputStream().skipNBytes(bytes);
    assertThat(consumed.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }
}
