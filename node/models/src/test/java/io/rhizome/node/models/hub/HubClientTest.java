// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A hub and the server that it keeps large files on, both on loopback. Statuses and headers are
 * those that the source of huggingface_hub 2.8.0 expects.
 */
class HubClientTest {
  private static final String COMMIT = "c0ffee0000000000000000000000000000000000";
  private static final byte[] CONTENT = new byte[300_000];
  private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochSecond(1_000_000));
  private static final Progress SILENT = (bytes, total) -> {};

  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<String> waits = new ArrayList<>();
  private final List<OutboundHttp> opened = new ArrayList<>();
  private HttpServer hub;
  private HttpServer storage;
  private HubClient client;
  private int bytesUntilBreak = Integer.MAX_VALUE;
  private int rangeStatus = 206;
  private int rangeUnit = 1;

  @TempDir Path folder;

  @BeforeEach
  void start() throws Exception {
    new Random(1).nextBytes(CONTENT);
    storage = server();
    storage.createContext("/", this::store);
    hub = server();
    String sha256 = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(CONTENT));
    hub.createContext(
        "/api/models/acme/net/revision/main",
        e -> answer(e, "{\"sha\":\"" + COMMIT + "\",\"tags\":[\"onnx\",\"license:mit\"]}"));
    hub.createContext(
        "/api/models/acme/net/tree/" + COMMIT,
        e ->
            answer(
                e,
                """
                [{"type":"directory","oid":"0","size":0,"path":"onnx"},
                 {"type":"file","oid":"b6fc4c620b67d95f953a5c1c1230aaab5db5a1b0","size":5,"path":"config.json"},
                 {"type":"file","oid":"1","size":300000,"path":"onnx/model.onnx","lfs":{"oid":"%s"}},
                 {"type":"file","oid":"1","size":9,"path":"onnx/model_int8.onnx","lfs":{"oid":"%s"}}]
                """
                    .formatted(sha256, sha256)));
    hub.createContext("/acme/net/resolve/" + COMMIT + "/config.json", e -> answer(e, "hello"));
    hub.createContext("/acme/net/resolve/" + COMMIT + "/onnx/model.onnx", this::redirect);
    hub.createContext("/api/models/acme/gated/revision/main", e -> refuse(e, 403));
    client = client(Map.of("HF_TOKEN", "secret"));
  }

  private HubClient client(Map<String, String> variables) {
    Map<String, String> environment =
        new HashMap<>(Map.of("HF_ENDPOINT", address(hub), "HOME", folder.toString()));
    environment.putAll(variables);
    OutboundHttp http =
        new OutboundHttp(
            environment, new NodeRuntime(System::nanoTime, CLOCK, ThreadLocalRandom::current));
    opened.add(http);
    return HubClient.of(environment, "", http, CLOCK, wait -> {}, waits::add);
  }

  @AfterEach
  void stop() {
    opened.forEach(OutboundHttp::close);
    hub.stop(0);
    storage.stop(0);
  }

  private static HttpServer server() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
    return server;
  }

  private static String address(HttpServer server) {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private static void answer(HttpExchange exchange, String text) throws IOException {
    byte[] body = text.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private static void refuse(HttpExchange exchange, int status) throws IOException {
    exchange.sendResponseHeaders(status, -1);
    exchange.close();
  }

  private void redirect(HttpExchange exchange) throws IOException {
    requests.add("hub " + exchange.getRequestHeaders().getFirst("Authorization"));
    exchange.getResponseHeaders().set("Location", address(storage) + "/blob");
    refuse(exchange, 302);
  }

  /** Serves the rest of a file, and breaks off where a test says so. */
  private void store(HttpExchange exchange) throws IOException {
    String range = exchange.getRequestHeaders().getFirst("Range");
    requests.add("storage " + exchange.getRequestHeaders().getFirst("Authorization") + " " + range);
    int from = range == null ? 0 : Integer.parseInt(range.replaceAll("\\D", ""));
    from -= from % rangeUnit;
    if (range != null) {
      String sent = "bytes %d-%d/%d".formatted(from, CONTENT.length - 1, CONTENT.length);
      exchange.getResponseHeaders().set("Content-Range", sent);
    }
    exchange.sendResponseHeaders(range == null ? 200 : rangeStatus, CONTENT.length - from);
    int length = Math.min(CONTENT.length - from, bytesUntilBreak);
    exchange.getResponseBody().write(CONTENT, from, length);
    exchange.getResponseBody().flush();
    bytesUntilBreak = Integer.MAX_VALUE;
    exchange.close();
  }

  private HubSnapshot snapshot() throws IOException {
    return client.list(HubReference.parse("hf://acme/net"));
  }

  @Test
  void listsARepositoryAndTakesItsFullPrecisionFile() throws Exception {
    HubSnapshot snapshot = snapshot();
    assertThat(snapshot.commit()).isEqualTo(COMMIT);
    assertThat(snapshot.licence()).isEqualTo("mit");
    assertThat(snapshot.model("").path()).isEqualTo("onnx/model.onnx");
    assertThat(snapshot.model("onnx/model_int8.onnx").bytes()).isEqualTo(9);
  }

  @Test
  void followsARedirectWithoutForwardingTheToken() throws Exception {
    HubSnapshot snapshot = snapshot();
    Path file = client.fetch(snapshot, snapshot.model(""), folder, SILENT);
    assertThat(file).hasFileName("model.onnx").hasBinaryContent(CONTENT);
    assertThat(requests).containsExactly("hub Bearer secret", "storage null null");
  }

  @Test
  void resumesAnInterruptedDownload() throws Exception {
    HubSnapshot snapshot = snapshot();
    bytesUntilBreak = 100_000;
    Path file = client.fetch(snapshot, snapshot.model(""), folder, SILENT);
    assertThat(file).hasBinaryContent(CONTENT);
    assertThat(requests.get(3)).startsWith("storage null bytes=").isNotEqualTo("storage null null");
  }

  @ParameterizedTest
  @CsvSource({"200,1", "206,4096", "200,1000000"})
  void writesARangeWhereItsHeaderSays(int status, int unit) throws Exception {
    rangeStatus = status;
    rangeUnit = unit;
    Files.write(folder.resolve("model.onnx.part"), Arrays.copyOf(CONTENT, 100_000));

    Path file = client.fetch(snapshot(), snapshot().model(""), folder, SILENT);

    assertThat(file).hasBinaryContent(CONTENT);
    assertThat(requests).containsExactly("hub Bearer secret", "storage null bytes=100000-");
  }

  @Test
  void startsAnewIfAResumedFileHasAnotherChecksum() throws Exception {
    Files.write(folder.resolve("model.onnx.part"), new byte[100_000]);

    Path file = client.fetch(snapshot(), snapshot().model(""), folder, SILENT);

    assertThat(file).hasBinaryContent(CONTENT);
    assertThat(requests).endsWith("storage null null");
  }

  @Test
  void fetchesNothingTwice() throws Exception {
    HubSnapshot snapshot = snapshot();
    client.fetch(snapshot, snapshot.model(""), folder, SILENT);
    requests.clear();
    client.fetch(snapshot, snapshot.model(""), folder, SILENT);
    assertThat(requests).isEmpty();
  }

  @Test
  void checksSmallFilesByTheIdThatGitGivesThem() throws Exception {
    HubSnapshot snapshot = snapshot();
    Path file = client.fetch(snapshot, snapshot.file("config.json"), folder, SILENT);
    assertThat(file).hasContent("hello");
  }

  @Test
  void aBackslashInANameDoesNotLeadOutOfTheFolder() throws IOException {
    Checksum checksum = snapshot().model("").checksum();
    Path file =
        client.fetch(URI.create(address(storage) + "/..%5Cm.onnx"), checksum, folder, SILENT);
    assertThat(file).hasParent(folder).hasBinaryContent(CONTENT);
  }

  @Test
  void refusesAFileWithAnotherContent() {
    Checksum other = Checksum.sha256("0".repeat(64));
    assertThatThrownBy(
            () -> client.fetch(URI.create(address(storage) + "/m.onnx"), other, folder, SILENT))
        .isInstanceOf(HubException.class)
        .hasMessageContaining("is not the expected file");
    assertThat(Files.exists(folder.resolve("m.onnx"))).isFalse();
    assertThat(requests).containsExactly("storage null null");
  }

  @Test
  void saysHowToOpenAGatedModel() {
    assertThatThrownBy(() -> client.list(HubReference.parse("hf://acme/gated")))
        .isInstanceOf(HubException.class)
        .hasMessageContaining("accept the model's terms")
        .hasMessageContaining("HF_TOKEN");
  }

  @Test
  void saysThatARepositoryDoesNotExist() {
    assertThatThrownBy(() -> client.list(HubReference.parse("hf://acme/nothing")))
        .isInstanceOf(HubException.class)
        .hasMessageContaining("does not exist");
  }

  private static void refuse(HttpExchange exchange, int status, String header, String value)
      throws IOException {
    exchange.getResponseHeaders().set(header, value);
    refuse(exchange, status);
  }

  private void assertRefused(String name, String message) {
    assertThatThrownBy(() -> client.list(HubReference.parse("hf://acme/" + name)))
        .isInstanceOf(HubException.class)
        .hasMessageContaining(message);
  }

  @Test
  void tellsATypoFromAGatedModelAndFromABadToken() {
    hub.createContext("/api/models/acme/typo", e -> refuse(e, 401));
    hub.createContext("/api/models/acme/terms", e -> refuse(e, 401, "X-Error-Code", "GatedRepo"));
    hub.createContext(
        "/api/models/acme/token",
        e -> refuse(e, 401, "X-Error-Message", "Invalid credentials in Authorization header"));
    hub.createContext("/api/models/acme/masked/revision", e -> answer(e, "{\"sha\":\"1\"}"));
    hub.createContext(
        "/api/models/acme/masked/tree",
        e -> answer(e, "[{\"type\":\"file\",\"lfs\":{\"oid\":\"****\"}}]"));

    assertRefused("typo", "does not exist or is private: check the name");
    assertRefused("terms", "accept the model's terms");
    assertRefused("masked", "accept the model's terms");
    assertRefused("token", "rejects the token");
  }

  @Test
  void waitsAsLongAsTheHubAsksAndGivesUpAfterFiveRetries() {
    AtomicInteger calls = new AtomicInteger();
    hub.createContext(
        "/api/models/acme/busy",
        e -> {
          switch (calls.getAndIncrement()) {
            case 0 -> refuse(e, 429, "RateLimit", "\"api\";r=0;t=55");
            case 1 -> refuse(e, 503, "Retry-After", "20");
            default -> refuse(e, 502);
          }
        });

    assertRefused("busy", "502; run the command again later");
    assertThat(waits)
        .map(wait -> wait.replaceFirst(".* in ", ""))
        .containsExactly("56 s", "21 s", "4 s", "8 s", "8 s");
  }

  @Test
  void followsPagesAndANameWithoutOwnerAndEncodesFileNames() throws Exception {
    hub.createContext(
        "/api/models/old/", e -> refuse(e, 307, "Location", "/api/models/acme/old/revision/main"));
    hub.createContext(
        "/api/models/acme/old/revision", e -> answer(e, "{\"id\":\"acme/old\",\"sha\":\"1\"}"));
    hub.createContext(
        "/api/models/acme/old/tree",
        e -> {
          e.getResponseHeaders().set("Link", "<" + address(hub) + "/second>; rel=\"next\"");
          answer(e, "[{\"type\":\"file\",\"path\":\"big.gguf\",\"size\":20000000000}]");
        });
    hub.createContext(
        "/second",
        e ->
            answer(
                e,
                "[{\"type\":\"file\",\"oid\":\"b6fc4c620b67d95f953a5c1c1230aaab5db5a1b0\",\"path\":\"a/b #?%+[1].onnx\"}]"));
    hub.createContext("/acme/old/resolve/1/a/b #?%+[1].onnx", e -> answer(e, "hello"));

    HubSnapshot snapshot = client.list(HubReference.parse("hf://old"));

    assertThat(client.fetch(snapshot, snapshot.model("a/b #?%+[1].onnx"), folder, SILENT))
        .hasFileName(OS.WINDOWS.isCurrentOs() ? "b #_%+[1].onnx" : "b #?%+[1].onnx")
        .hasContent("hello");
    assertThatThrownBy(() -> snapshot.model("big.gguf"))
        .hasMessageContaining("has 18.6 GiB, and nodes store files of up to 16 GiB");
  }

  @Test
  void sendsTheStoredToken() throws Exception {
    Files.writeString(
        Files.createDirectories(folder.resolve(".cache/huggingface")).resolve("token"),
        "stored\r\n");
    HubSnapshot snapshot = snapshot();

    client(Map.of()).fetch(snapshot, snapshot.model(""), folder, SILENT);

    assertThat(requests).startsWith("hub Bearer stored");
  }

  @Test
  void logsInAtTheProxyUnlessTheHostIsExempt() throws Exception {
    storage.createContext(
        "/api/",
        e -> {
          String login = e.getRequestHeaders().getFirst("Proxy-Authorization");
          requests.add(String.valueOf(login));
          refuse(e, login == null ? 407 : 404, "Proxy-Authenticate", "Basic realm=\"proxy\"");
        });
    String proxy = address(storage).replace("//", "//me:p%40ss@");
    HubReference net = HubReference.parse("hf://acme/net");

    assertThat(
            client(Map.of("HTTP_PROXY", proxy, "no_proxy", "a.test, 127.0.0.1")).list(net).commit())
        .isEqualTo(COMMIT);
    assertThatThrownBy(() -> client(Map.of("HTTP_PROXY", proxy)).list(net))
        .hasMessageContaining("does not exist");
    assertThat(requests).containsExactly("Basic bWU6cEBzcw==");
  }

  /** Stores a browser login between two others, and returns the directory of its files. */
  private Path logIn(long expiresAt) throws IOException {
    Path home = Files.createDirectories(folder.resolve(".cache/huggingface"));
    Files.writeString(home.resolve("token"), "old");
    Files.writeString(home.resolve("stored_tokens"), logins("old", "r+1", expiresAt));
    return home;
  }

  private static String logins(String token, String refreshToken, long expiresAt) {
    return """
    [a]
    hf_token = older

    [oauth-me]
    hf_token = %s
    refresh_token = %s
    expires_at = %d

    [z]
    hf_token = other

    """
        .formatted(token, refreshToken, expiresAt);
  }

  private void answerRenewals(int status, String json) {
    hub.createContext(
        "/oauth/token",
        e -> {
          requests.add(new String(e.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          e.sendResponseHeaders(status, json.length());
          e.getResponseBody().write(json.getBytes(StandardCharsets.UTF_8));
          e.close();
        });
  }

  private void fetchWithStoredToken() throws IOException {
    HubSnapshot snapshot = snapshot();
    Path downloads = Files.createTempDirectory(folder, "downloads");
    client(Map.of()).fetch(snapshot, snapshot.model(""), downloads, SILENT);
  }

  @Test
  void renewsAnExpiredBrowserLoginOnceAndStoresIt() throws Exception {
    Path home = logIn(999_999);
    answerRenewals(
        200, "{\"access_token\":\"new\",\"refresh_token\":\"r2\",\"expires_in\":500000}");

    fetchWithStoredToken();
    fetchWithStoredToken();

    assertThat(requests)
        .filteredOn(request -> !request.startsWith("storage"))
        .containsExactly(
            "grant_type=refresh_token&refresh_token=r%2B1&client_id="
                + BrowserLogin.DEFAULT_CLIENT_ID,
            "hub Bearer new",
            "hub Bearer new");
    assertThat(home.resolve("stored_tokens")).hasContent(logins("new", "r2", 1_500_000));
  }

  @Test
  void keepsAValidTokenThatCannotBeRenewed() throws Exception {
    logIn(1_000_100);
    answerRenewals(502, "<html>");

    fetchWithStoredToken();

    assertThat(requests).contains("hub Bearer old");
    assertThat(waits).isEmpty();
  }

  @Test
  void pullsAPublicModelAfterTheLoginHasEndedAndSaysHowToLogIn() throws Exception {
    Path home = logIn(999_999);
    answerRenewals(400, "{\"error\":\"invalid_grant\"}");

    fetchWithStoredToken();

    assertThat(requests).contains("hub null");
    assertThat(waits).singleElement().asString().contains("has expired", "hf auth login");
    assertThat(home.resolve("stored_tokens")).hasContent(logins("old", "r+1", 999_999));
  }

  @Test
  void advisesAnEngineForWhisper() {
    HubSnapshot whisper =
        new HubSnapshot(
            "openai/whisper-tiny", COMMIT, "", "automatic-speech-recognition", "", List.of());

    assertThatThrownBy(() -> whisper.model(""))
        .hasMessageContaining("attach")
        .hasMessageNotContaining("optimum");
  }
}
