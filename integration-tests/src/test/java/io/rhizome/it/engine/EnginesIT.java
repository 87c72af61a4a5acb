// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.rhizome.it.AnyCertificate;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.engine.MockEngine.Fault;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Language models of two engines, asked for at a third node that speaks TLS and wants keys. Both
 * engines have the model {@code llama3.2-3b}; the second one alone has a long context.
 *
 * <p>{@code RHIZOME_OPENAI_PYTHON} names a Python with the package {@code openai}, and {@code
 * RHIZOME_OPENAI_NODE_PATH} a directory of JavaScript packages that has it. Without them the tests
 * of the stock clients are skipped, and say so. The project's own CI always sets both.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class EnginesIT {
  private static final int NODES = 3;
  private static final int ENTRY = 3;
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String MODEL = "llama3.2-3b";

  /** A model of the first engine's node with 4 KB a token, which soon fills all buffers. */
  private static final String WORDY = "wordy";

  private static final String OWN_NAME = "llama3.2:3b";
  private static final int ENDLESS = 1_000_000_000;
  private static final String KEYS_ONLY = "kind: Mesh\nname: mesh\nspec: {clients: keys}\n";

  private final HttpClient https =
      HttpClient.newBuilder().sslContext(AnyCertificate.context()).build();
  private final List<MockEngine> engines = new ArrayList<>();
  private LocalMesh mesh;
  private String key;

  @BeforeAll
  void found() throws IOException, InterruptedException {
    engines.add(MockEngine.start("name=first", "models=" + OWN_NAME, "stepMillis=0"));
    engines.add(
        MockEngine.start(
            "name=second",
            "kind=vllm",
            "models=" + OWN_NAME,
            "stepMillis=0",
            "contextTokens=" + 2 * ENDLESS));
    engines.add(MockEngine.start("models=" + WORDY, "stepMillis=0", "tokenChars=4000"));
    mesh = LocalMesh.create(Checkout.find(), NODES);
    mesh.useQuickJit();
    Path config = mesh.node(ENTRY).directory().resolve("rhizome.yaml");
    String settings = Files.readString(config);
    Files.writeString(config, settings.replace("\nhttp:\n", "\nhttp:\n  plaintext: false\n"));
    mesh.node(1).start("--set", "engines=" + engines.get(0).url() + "," + engines.get(2).url());
    mesh.node(2).start("--set", "engines=" + engines.get(1).url());
    mesh.node(ENTRY).start();
    mesh.awaitReady();
    mesh.awaitMembers();
    mesh.awaitHolders(MODEL, 2);
    mesh.awaitHolders(WORDY, 1);
    Awaitility.await("a founded mesh")
        .atMost(LIMIT)
        .until(() -> mesh.tryToOperate(1, "node", "certify", "--new-authority").exit() == 0);
    Path policy = mesh.directory().resolve("keys.yaml");
    Files.writeString(policy, KEYS_ONLY);
    mesh.operate(1, "apply", "-f", policy.toString());
    key = mesh.operate(1, "key", "create", "it").out().strip();
    awaitAnswer(chat(1, false).replace(MODEL, WORDY), "\"choices\"");
    awaitAnswerOfSecondEngine();
    Awaitility.await("the entry node to present its certificate from the mesh's authority")
        .atMost(LIMIT)
        .until(this::presentsIssuedCertificate);
  }

  private boolean presentsIssuedCertificate() throws IOException {
    try (SSLSocket socket =
        (SSLSocket)
            AnyCertificate.context()
                .getSocketFactory()
                .createSocket("127.0.0.1", mesh.node(ENTRY).httpPort())) {
      X509Certificate own = (X509Certificate) socket.getSession().getPeerCertificates()[0];
      return !own.getIssuerX500Principal().equals(own.getSubjectX500Principal());
    }
  }

  @AfterAll
  void stop() {
    engines.forEach(MockEngine::close);
    mesh.close();
  }

  @AfterEach
  void repair() {
    engines.forEach(engine -> engine.fail(Fault.NONE));
  }

  private void awaitAnswer(String body, String part) {
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(send("/v1/chat/completions", body, BodyHandlers.ofString()).body())
                .contains(part));
  }

  /** Short chats would not do, because they all go to the engine that seems faster. */
  private void awaitAnswerOfSecondEngine() {
    awaitAnswer(longChat(), "\"system_fingerprint\":\"second\"");
  }

  /** Returns a chat whose prompt is so long that it goes to the second engine first. */
  private static String longChat() {
    return chat(1, false).replace("Count.", "Count. ".repeat(10_000));
  }

  private static String chat(int tokens, boolean stream) {
    return """
    {"model":"%s","max_tokens":%d,"stream":%b,"messages":[{"role":"user","content":"Count."}]}\
    """
        .formatted(MODEL, tokens, stream);
  }

  private HttpRequest request(String path, String body) {
    return HttpRequest.newBuilder(
            URI.create("https://127.0.0.1:" + mesh.node(ENTRY).httpPort() + path))
        .header("Authorization", "Bearer " + key)
        .header("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(body))
        .build();
  }

  private <T> HttpResponse<T> send(String path, String body, HttpResponse.BodyHandler<T> handler)
      throws IOException, InterruptedException {
    return https.send(request(path, body), handler);
  }

  /** The engine that has requests now, once one has. */
  private MockEngine busy() {
    Awaitility.await().atMost(LIMIT).until(() -> engines.stream().anyMatch(EnginesIT::isBusy));
    return engines.stream().filter(EnginesIT::isBusy).findFirst().orElseThrow();
  }

  private static boolean isBusy(MockEngine engine) {
    return engine.counters().running() + engine.counters().waiting() > 0;
  }

  /** A stream that never ends by itself, after its first line. */
  private BufferedReader endless(String model) throws IOException, InterruptedException {
    // With log probabilities, no other engine continues the stream.
    String body = chat(ENDLESS, true).replace(MODEL + "\"", model + "\",\"logprobs\":true");
    var answer = send("/v1/chat/completions", body, BodyHandlers.ofInputStream());
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(answer.body(), StandardCharsets.UTF_8));
    assertThat(lines.readLine()).contains("\"content\":\"0 ");
    return lines;
  }

  @Test
  void theOpenAiPythonClientWorks() throws IOException, InterruptedException {
    String python = variable("RHIZOME_OPENAI_PYTHON");
    String script = "integration-tests/src/test/python/openai_client.py";
    String certificate = "SSL_CERT_FILE=" + mesh.directory().resolve("ca.pem");
    runClient("env", certificate, python, script, url(), key, MODEL, OWN_NAME);
  }

  @Test
  void theOpenAiJavaScriptClientWorks() throws IOException, InterruptedException {
    String packages = "NODE_PATH=" + variable("RHIZOME_OPENAI_NODE_PATH");
    String script = "integration-tests/src/test/javascript/openai_client.cjs";
    String certificate = "NODE_EXTRA_CA_CERTS=" + mesh.directory().resolve("ca.pem");
    runClient("env", certificate, packages, "node", script, url(), key, MODEL);
  }

  private static String variable(String name) {
    String value = System.getenv(name);
    if (value == null) {
      System.out.println("SKIPPED a test of EnginesIT: " + name + " is not set");
    }
    Assumptions.assumeTrue(value != null, name + " is not set");
    return String.valueOf(value);
  }

  private String url() {
    return "https://127.0.0.1:" + mesh.node(ENTRY).httpPort() + "/v1";
  }

  private static void runClient(String... words) throws IOException, InterruptedException {
    Command client = Command.run(Checkout.find().root(), LIMIT, List.of(words)).orThrow();
    assertThat(client.out()).contains("openai client: all as expected");
  }

  /** Either engine may answer, and only vLLM takes a salt for its prompt cache. */
  @Test
  void requestsPassByteForByteExceptForTheModelNameAndTheSalt()
      throws IOException, InterruptedException {
    String body = "{ \"input\" : [1.50e2,\"Z\\u00fcrich\"],\"input\":null , \"model\":\"%s\"\t}";
    HttpResponse<String> echoed =
        send("/v1/responses?x=%20y", body.formatted(MODEL), BodyHandlers.ofString());
    String unsalted = echoed.body().replaceFirst(",\"cache_salt\":\"[0-9a-f]{64}\"}$", "}");
    assertThat(unsalted).isEqualTo(body.formatted(OWN_NAME));
  }

  @Test
  void clientsSeeAndUseTheOwnNameOfARenamedModel() throws IOException, InterruptedException {
    try (MockEngine engine = MockEngine.start("models=Qwen/Qwen3-8B")) {
      mesh.operate(1, "engine", "add", engine.url(), "--name", "qwen=Qwen/Qwen3-8B");
      HttpRequest list =
          HttpRequest.newBuilder(URI.create(url() + "/models")).header("x-api-key", key).build();
      Awaitility.await()
          .atMost(LIMIT)
          .untilAsserted(() ->
              assertThat(https.send(list, BodyHandlers.ofString()).body())
                  .contains("\"aliases\":[\"Qwen/Qwen3-8B\"]"));
      String body = chat(1, false).replace(MODEL, "Qwen/Qwen3-8B");
      assertThat(send("/v1/chat/completions", body, BodyHandlers.ofString()).statusCode())
          .isEqualTo(200);
    }
  }

  @Test
  void aLongPromptGoesToTheEngineWithTheLongContext() throws IOException, InterruptedException {
    String body = longChat();
    HttpResponse<String> answer = send("/v1/chat/completions", body, BodyHandlers.ofString());
    assertThat(answer.body()).contains("\"system_fingerprint\":\"second\"");
  }

  @Test
  void anEngineThatDiesBeforeTheFirstTokenIsReplacedByAnother() {
    engines.forEach(engine -> engine.fail(Fault.STALL));
    CompletableFuture<HttpResponse<String>> answer =
        https.sendAsync(request("/v1/chat/completions", chat(3, true)), BodyHandlers.ofString());
    MockEngine dying = busy();
    engines.stream().filter(other -> other != dying).forEach(other -> other.fail(Fault.NONE));
    dying.crash();
    assertThat(answer.join().body()).contains("\"content\":\"2 \"").contains("data: [DONE]");
  }

  @Test
  void aSleepingVllmLosesItsRequestToAnotherEngine() throws IOException, InterruptedException {
    engines.get(1).fail(Fault.SLEEP);
    // The request seems too long for the first engine, which never reads this field.
    String body = chat(1, false).replaceFirst("\\{", "{\"user\":\"" + "x ".repeat(20_000) + "\",");

    assertThat(send("/v1/chat/completions", body, BodyHandlers.ofString()).body())
        .contains("\"system_fingerprint\":\"first\"");

    repair();
    awaitAnswerOfSecondEngine();
  }

  @Test
  void aBrokenStreamThatCannotBeContinuedEndsWithAnErrorEvent()
      throws IOException, InterruptedException {
    try (BufferedReader lines = endless(MODEL)) {
      busy().disconnect();
      List<String> rest = lines.lines().toList();
      assertThat(rest)
          .filteredOn(line -> line.startsWith("data: "))
          .last()
          .asString()
          .contains("\"error\"");
    }
  }

  @Test
  void grpcStreamsGeneratedText() throws Exception {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("x-api-key", Metadata.ASCII_STRING_MARSHALLER), key);
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder().setModelName(MODEL);
    request
        .addInputsBuilder()
        .setName("stream")
        .setDatatype("BOOL")
        .addShape(1)
        .getContentsBuilder()
        .addBoolContents(true);
    Map.of("text_input", "Count.", "sampling_parameters", "{\"max_tokens\":3}")
        .forEach((name, text) ->
            request
                .addInputsBuilder()
                .setName(name)
                .setDatatype("BYTES")
                .addShape(1)
                .getContentsBuilder()
                .addBytesContents(ByteString.copyFromUtf8(text)));
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", mesh.node(ENTRY).apiPort())
            .usePlaintext()
            .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
            .build();
    List<String> texts = new ArrayList<>();
    try {
      ClientCalls.blockingServerStreamingCall(
              channel,
              GRPCInferenceServiceGrpc.getModelStreamInferMethod(),
              CallOptions.DEFAULT.withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS),
              request.build())
          .forEachRemaining(response -> {
            assertThat(response.getErrorMessage()).isEmpty();
            texts.add(
                response.getInferResponse().getRawOutputContents(0).substring(4).toStringUtf8());
          });
    } finally {
      channel.shutdownNow();
    }

    assertThat(texts).hasSizeGreaterThan(1);
    assertThat(String.join("", texts)).isEqualTo("0 1 2 ");
  }

  @Test
  void aClientThatLeavesStopsTheEngine() throws IOException, InterruptedException {
    BufferedReader lines = endless(MODEL);
    MockEngine engine = busy();
    lines.close();
    Awaitility.await().atMost(LIMIT).until(() -> !isBusy(engine));
  }

  @Test
  void anEngineDoesNotRunAheadOfASlowReader() throws IOException, InterruptedException {
    try (BufferedReader lines = endless(WORDY)) {
      MockEngine engine = busy();
      long paused = awaitPause(engine);
      while (engine.counters().tokens() == paused) {
        assertThat(lines.readLine()).isNotNull();
      }
    }
  }

  /** Returns how many tokens an engine has generated once it generates no more. */
  private static long awaitPause(MockEngine engine) {
    AtomicLong last = new AtomicLong();
    Awaitility.await("the engine to pause")
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          long now = engine.counters().tokens();
          return last.getAndSet(now) == now;
        });
    return last.get();
  }
}
