// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.client.RhizomeClient;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.entry.EntryDriver;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.serving.ports.rest.PageRules;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The local endpoint and the Java client, in front of two fake nodes of different sites. */
@Tag("slow")
final class RoamingTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String TOKEN = "data: {\"choices\":[{\"text\":\"one\"}]}\n\n";
  private static final String DONE = "data: [DONE]\n\n";
  private static final ModelInferRequest EMPTY = ModelInferRequest.getDefaultInstance();

  private final List<FakeEntry> mesh = new CopyOnWriteArrayList<>();
  private final List<AggregatedHttpRequest> received = new CopyOnWriteArrayList<>();
  private final AtomicBoolean breakNext = new AtomicBoolean();
  private final AtomicBoolean cutNext = new AtomicBoolean();
  private final AtomicBoolean refuseNext = new AtomicBoolean();
  private final AtomicReference<String> busyAtPath = new AtomicReference<>("");
  private final AtomicBoolean cancelled = new AtomicBoolean();
  private final EntryDriver<EntryConnection> entries;
  private final LocalEndpoint endpoint;
  private final BlockingWebClient client;

  RoamingTest() throws IOException {
    for (String site : List.of("a", "b")) {
      mesh.add(new FakeEntry(site, () -> mesh, this::answer, () -> breakNext.getAndSet(false)));
    }
    entries = startEntries(null, change -> {});
    endpoint =
        LocalEndpoint.start(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            PageRules.ofGateway(List.of("https://app.example"), List.of("gateway"), false),
            entries);
    client =
        WebClient.builder("h1c://127.0.0.1:" + endpoint.port())
            .responseTimeout(LIMIT)
            .writeTimeout(LIMIT)
            .build()
            .blocking();
    await().atMost(LIMIT).until(() -> isFound("/v1/jobs/a") && isFound("/v1/jobs/b"));
    received.clear();
  }

  private EntryDriver<EntryConnection> startEntries(@Nullable Path state, Consumer<String> report)
      throws IOException {
    return EntryDriver.start(
        NodeAddress.parse("plain://" + mesh.get(0).address()),
        new Credentials("rzk1.id.secret", null, null, KnownMesh.NOTHING),
        state,
        EntryConnection.TRANSPORT,
        report);
  }

  private boolean isFound(String path) {
    return client.get(path).status().isSuccess();
  }

  private HttpResponse answer(
      FakeEntry at, ServiceRequestContext ctx, AggregatedHttpRequest request) {
    received.add(request);
    if (breakNext.getAndSet(false)) {
      disconnect(ctx);
      return HttpResponse.streaming();
    }
    if (cutNext.getAndSet(false)) {
      HttpResponseWriter out = HttpResponse.streaming();
      out.write(ResponseHeaders.builder(HttpStatus.OK).contentLength(8).build());
      out.write(HttpData.ofUtf8("half"));
      var _ = out.whenConsumed().thenRun(() -> disconnect(ctx));
      return out;
    }
    if (request.path().equals(busyAtPath.get())) {
      busyAtPath.set("");
      return HttpResponse.of(429);
    }
    if (request.contentUtf8().contains("talker")) {
      return chat(ctx, request);
    }
    if (request.path().equals("/timed")) {
      return HttpResponse.of(
          ResponseHeaders.of(HttpStatus.OK, "server-timing", "network;dur=0, model;dur=0.001"));
    }
    if (request.path().endsWith(".js")) {
      return HttpResponse.of(HttpStatus.OK, MediaType.JAVASCRIPT_UTF_8, "run()");
    }
    if (request.path().equals("/endless")) {
      var _ = ctx.log().whenComplete().thenRun(() -> cancelled.set(true));
      return HttpResponse.streaming();
    }
    if (request.path().startsWith("/v1/jobs/") && !request.path().endsWith("/" + at.site)) {
      return HttpResponse.of(404);
    }
    return refuseNext.getAndSet(false) ? HttpResponse.of(503) : HttpResponse.of(at.site);
  }

  private static void disconnect(ServiceRequestContext ctx) {
    var _ = ctx.log().partial().channel().close();
  }

  /** Sends a token and half an event, and is lost. A request for the rest gets the end. */
  private static HttpResponse chat(ServiceRequestContext ctx, AggregatedHttpRequest request) {
    HttpResponseWriter out = HttpResponse.streaming();
    out.write(
        ResponseHeaders.of(
            HttpStatus.OK, "content-type", "text/event-stream", "rhizome-weights", "w"));
    if (request.path().endsWith("=continue")) {
      out.write(HttpData.ofUtf8(DONE));
      out.close();
    } else {
      out.write(HttpData.ofUtf8(TOKEN + "data: {"));
      var _ = out.whenConsumed().thenRun(() -> disconnect(ctx));
    }
    return out;
  }

  @Test
  void addsTheWayToTheEntryToTheNetworkTime() {
    assertThat(client.get("/timed").headers().get("server-timing"))
        .matches("network;dur=(?!0.000,).*, model;dur=0.001");
  }

  @Test
  void continuesAStreamWhoseEntryIsLost() {
    AggregatedHttpResponse answer = client.post("/v1/completions", "{\"model\":\"talker\"}");

    assertThat(answer.contentUtf8()).isEqualTo(TOKEN + DONE);
    assertThat(received.get(1).contentUtf8()).contains("\"text\":\"one\"");
  }

  @Test
  void asksABusyEntryAgainForTheRestOfAStream() {
    busyAtPath.set("/v1/completions?_method=continue");

    AggregatedHttpResponse answer = client.post("/v1/completions", "{\"model\":\"talker\"}");

    assertThat(answer.contentUtf8()).isEqualTo(TOKEN + DONE);
    assertThat(received).hasSize(3);
  }

  @Test
  void saysAfterARestartThatItsKeyIsRefused(@TempDir Path dir) throws IOException {
    List<String> reports = new CopyOnWriteArrayList<>();
    startEntries(dir.resolve("entries"), reports::add).close();
    assertThat(reports).noneMatch(line -> line.contains("refuses"));
    mesh.forEach(entry -> entry.refusesKeys = true);

    EntryDriver<EntryConnection> restarted = startEntries(dir.resolve("entries"), reports::add);

    try (restarted) {
      await()
          .atMost(LIMIT)
          .untilAsserted(() -> assertThat(reports).anyMatch(line -> line.contains("pair again")));
    }
  }

  @Test
  void passesOnTheRefusalOfANewRequestByABusyEntry() {
    busyAtPath.set("/v1/completions");

    AggregatedHttpResponse answer = client.post("/v1/completions", "{\"model\":\"talker\"}");

    assertThat(answer.status()).isEqualTo(HttpStatus.TOO_MANY_REQUESTS);
    assertThat(received).hasSize(1);
  }

  @AfterEach
  void stop() {
    endpoint.close();
    entries.close();
    mesh.forEach(FakeEntry::close);
  }

  private int status(String header, String value) {
    return client
        .execute(RequestHeaders.builder(HttpMethod.GET, "/v2").set(header, value).build())
        .status()
        .code();
  }

  private RhizomeClient.Builder java() {
    return RhizomeClient.to("plain://" + mesh.get(0).address()).timeout(LIMIT);
  }

  @Test
  void replacesTheKeyOfALocalClient() {
    assertThat(status("x-api-key", "placeholder")).isEqualTo(200);

    assertThat(received.get(0).headers().get("authorization")).isEqualTo("Bearer rzk1.id.secret");
    assertThat(received.get(0).headers().get("x-api-key")).isNull();
  }

  @Test
  void keepsWebPagesOut() {
    assertThat(status("origin", "https://other.example")).isEqualTo(403);
    assertThat(status("origin", "http://localhost:3000")).isEqualTo(403);
    assertThat(status("origin", "null")).isEqualTo(403);
    assertThat(status("sec-fetch-site", "cross-site")).isEqualTo(403);
    assertThat(status(":authority", "rebound.example:8000")).isEqualTo(403);
    assertThat(received).isEmpty();

    assertThat(status("origin", "https://app.example")).isEqualTo(200);
    assertThat(status(":authority", "gateway:8000")).isEqualTo(200);
    assertThat(status("origin", "http://" + client.uri().getAuthority())).isEqualTo(200);
    assertThat(status(":authority", "[::1]:8000")).isEqualTo(200);
  }

  @Test
  void sendsARepeatableRequestAgainAfterABrokenConnection() {
    breakNext.set(true);

    assertThat(client.post("/v1/chat/completions", "{}").status().code()).isEqualTo(200);
    assertThat(received).extracting(AggregatedHttpRequest::contentUtf8).containsExactly("{}", "{}");
  }

  @Test
  void replacesAShortAnswerThatBreaksOff() {
    for (String path : List.of("/v2/models/digits/infer", "/v1/chat/completions")) {
      cutNext.set(true);
      assertThat(client.post(path, "{}").contentUtf8()).isIn("a", "b");
    }
    assertThat(received).hasSize(4);
  }

  @Test
  void reportsABrokenShortAnswerThatMustNotRunTwice() {
    cutNext.set(true);

    assertThat(client.post("/v1/responses", "{}").status()).isEqualTo(HttpStatus.BAD_GATEWAY);
    assertThat(received).hasSize(1);
  }

  @Test
  void sendsOnceWhatMustNotRunTwice() {
    for (String path : List.of("/v1/responses", "/v1/jobs", "/v2/models/ledger/infer")) {
      breakNext.set(true);
      AggregatedHttpResponse answer = client.post(path, "{}");

      assertThat(answer.status().code()).isEqualTo(502);
      assertThat(answer.contentUtf8()).contains("may have run");
      assertThat(received).filteredOn(request -> request.path().equals(path)).hasSize(1);
    }
  }

  @Test
  void asksAnotherEntryIfOneCannotServe() {
    refuseNext.set(true);

    assertThat(client.post("/v1/embeddings", "{}").status().code()).isEqualTo(200);
    assertThat(received).extracting(AggregatedHttpRequest::authority).doesNotHaveDuplicates();
  }

  @Test
  void callsAJobUnknownOnlyIfAllSitesSaySo() {
    assertThat(client.get("/v1/jobs/c").status().code()).isEqualTo(404);

    mesh.get(1).close();

    await().atMost(LIMIT).until(() -> !isFound("/v1/jobs/b"));
    assertThat(client.get("/v1/jobs/b").status().code()).isEqualTo(503);
  }

  @Test
  void passesOnABodyThatIsTooLargeToKeep() {
    assertThat(client.post("/v2/models/big/infer", new byte[20 << 20]).status().code())
        .isEqualTo(200);
    assertThat(received.get(0).content().length()).isEqualTo(20 << 20);
  }

  @Test
  void passesOnSuchABodyAlsoIfItsLengthIsUnknown() {
    byte[] body = new byte[20 << 20];
    new Random(1).nextBytes(body);
    HttpRequestWriter request = HttpRequest.streaming(HttpMethod.POST, "/v2/models/big/infer");
    request.write(HttpData.wrap(body));
    request.close();

    assertThat(client.execute(request).status().code()).isEqualTo(200);
    assertThat(Arrays.mismatch(received.get(0).content().array(), body)).isEqualTo(-1);
  }

  @Test
  void cancelsTheRequestOfAClientThatLeaves() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), endpoint.port())) {
      String request = "GET /endless HTTP/1.1\r\nHost: localhost\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      await().atMost(LIMIT).until(() -> !received.isEmpty());
    }

    await().atMost(LIMIT).untilTrue(cancelled);
  }

  @Test
  void passesGrpcCallsOn() throws IOException {
    try (RhizomeClient stock =
        RhizomeClient.to("plain://127.0.0.1:" + endpoint.port()).timeout(LIMIT).connect()) {
      breakNext.set(true);

      assertThat(stock.infer("digits", EMPTY).getId()).isIn("a", "b");
    }
  }

  @Test
  void theJavaClientFindsJobsAndSurvivesItsEntry() throws IOException {
    try (RhizomeClient roaming = java().roaming().connect()) {
      await().atMost(LIMIT).ignoreExceptions().until(() -> roaming.job("b").getId().equals("b"));
      assertThat(roaming.job("a").getId()).isEqualTo("a");
      assertThatThrownBy(() -> roaming.job("c")).hasMessageContaining("NOT_FOUND");
      breakNext.set(true);

      assertThat(roaming.infer("digits", EMPTY).getId()).isIn("a", "b");
      assertThat(breakNext).isFalse();
    }
  }

  @Test
  void theJavaClientSendsOnceWhatMustNotRunTwice() throws IOException {
    try (RhizomeClient roaming = java().roaming().connect()) {
      breakNext.set(true);

      assertThatThrownBy(() -> roaming.infer("ledger", EMPTY)).hasMessageContaining("may have run");
    }
  }

  @Test
  void startsWithoutTheGivenNodeOnlyIfItRemembersOthers(@TempDir Path dir) throws IOException {
    RhizomeClient.Builder remembering = java().roaming(dir.resolve("entries"));
    RhizomeClient.Builder fresh = java().roaming();
    remembering.connect().close();
    mesh.get(0).close();

    assertThatThrownBy(fresh::connect).isInstanceOf(ConfigException.class);
    try (RhizomeClient restarted = remembering.connect()) {
      assertThat(restarted.infer("digits", EMPTY).getId()).isEqualTo("b");
    }
  }

  @Test
  void passesOnNoScriptButTheConsoles() {
    AggregatedHttpResponse answer = client.get("/v1/responses/a.js");

    assertThat(answer.contentUtf8()).isEqualTo("run()");
    assertThat(answer.contentType()).isEqualTo(MediaType.PLAIN_TEXT_UTF_8);
    assertThat(answer.headers().get("content-security-policy")).startsWith("sandbox");
    assertThat(client.get("/console/main.js").contentType()).isEqualTo(MediaType.JAVASCRIPT_UTF_8);
  }
}
