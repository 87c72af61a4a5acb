// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.v1.LoadModelRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.Signature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The routes below {@code /admin/v1} and the examples at {@code /docs}, on two nodes that require
 * keys.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class AdminRestIT {
  private static final int HOLDER = 1;
  private static final int ENTRY = 2;
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final HexFormat HEX = HexFormat.of();
  private static final Pattern EXAMPLE =
      Pattern.compile(
          "(?s)<details name=\"(\\w+)\"[^>]*><summary>(\\w+)</summary><pre[^>]*>(.*?)</pre>");
  private static final Map<String, String> EXAMPLE_OUTPUT =
      Map.of(
          "models",
          "digits",
          "image",
          "node-1",
          "chat",
          "assistant",
          "mesh",
          "ALIVE",
          "proof",
          "clients: keys");
  private static final String ECHO = "{\"name\":\"echo\"}";

  private final HttpClient http = HttpClient.newHttpClient();
  private MockEngine engine;
  private LocalMesh mesh;
  private KeyFile operator;
  private String viewer;
  private String client;

  @BeforeAll
  void start() throws Exception {
    engine = MockEngine.start("models=llama3.2:3b", "stepMillis=0");
    mesh = LocalMesh.create(Checkout.find(), 2, "north", "south");
    mesh.useQuickJit();
    mesh.node(HOLDER).start("--set", "engines=" + engine.url());
    mesh.node(ENTRY).start();
    mesh.awaitReady();
    mesh.awaitMembers();
    mesh.pushImageDigits(HOLDER);
    mesh.pushBuiltIn(HOLDER, "echo");
    mesh.awaitHolders("echo", 1);
    mesh.awaitHolders("llama3.2-3b", 1);
    operator = KeyFile.read(mesh.operatorKey());
    Path policy =
        Files.writeString(
            mesh.directory().resolve("keys.yaml"),
            "kind: Mesh\nname: mesh\nspec: {clients: keys}\n");
    mesh.operate(HOLDER, "apply", "-f", policy.toString());
    client = mesh.operate(HOLDER, "key", "create", "app").out().strip();
    viewer = mesh.operate(HOLDER, "key", "create", "screen", "--role", "viewer").out().strip();
    eventually(() -> read("policy"));
  }

  @AfterAll
  void stop() {
    engine.close();
    mesh.close();
  }

  /** Threat model: the holder of a client key cannot "read status, metrics or policy". */
  @Test
  void readingNeedsAViewerKeyOrAProofForThatPath() throws Exception {
    for (String path :
        List.of(
            "mesh",
            "explain?model=digits",
            "reports?live=true",
            "events",
            "jobs",
            "policy",
            "policy/history",
            "policy/status",
            "challenge?node=" + id(HOLDER))) {
      assertThat(send(to(path)).statusCode()).as(path).isEqualTo(401);
      assertThat(send(to(path).header("x-api-key", client)).statusCode()).as(path).isEqualTo(403);
      eventually(() -> read(path));
    }
    String[] proof = proof(operator, ENTRY, "GET /admin/v1/mesh", new byte[0]);
    assertError(to("policy").headers(proof), 401, "does not match");
    assertThat(ok(to("mesh").headers(proof)).path("nodes")).hasSize(2);
    assertError(to("mesh").headers(proof), 401, "used before");
  }

  @Test
  void theOverviewShowsAForwardedRequestOnItsLinkAndModel() {
    eventually(() -> {
      ok(
          HttpRequest.newBuilder(URI.create(url() + "/v2/models/digits/infer"))
              .header("x-api-key", client)
              .POST(BodyPublishers.ofFile(Checkout.find().sevenImage())));
      Map<String, JsonNode> bySite = new TreeMap<>();
      read("mesh").path("nodes").forEach(node -> bySite.put(node.path("site").asText(), node));
      JsonNode sites = JSON.valueToTree(bySite);
      assertThat(sites.at("/south/report/links/0/peer").asText()).isEqualTo(id(HOLDER));
      assertThat(sites.at("/north/report/models/0/name").asText()).isEqualTo("digits");
      assertThat(sites.at("/north/report/models/0/requests_per_second").asDouble()).isPositive();
      assertThat(sites.at("/north/coordinate_micros")).hasSize(8);
      assertThat(sites.at("/north/report/inventory/memory_total_bytes").asLong()).isPositive();
    });
  }

  @Test
  void theOverviewCountsTheAnswersOfAnAttachedEngine() throws Exception {
    ok(
        HttpRequest.newBuilder(URI.create(url() + "/v1/completions"))
            .header("x-api-key", client)
            .POST(BodyPublishers.ofString("{\"model\":\"llama3.2-3b\",\"prompt\":\"Hello\"}")));

    eventually(() ->
        assertThat(read("mesh").findParents("succeeded"))
            .extracting(model -> model.path("name").asText())
            .contains("llama3.2-3b"));
    eventually(() -> {
      JsonNode model =
          read("reports?live=true&from_millis=1&model=llama3.2-3b").at("/total/models/0");
      assertThat(model.path("output_tokens").asLong()).isPositive();
      assertThat(model.at("/first_token/p99_micros").asLong()).isPositive();
    });
  }

  @Test
  void topListsNodesAndModelsForAViewerOnly() throws Exception {
    assertThat(mesh.ask(ENTRY, "mesh", "top", "--once", "--api-key", viewer).orThrow().out())
        .contains("2 of 2 nodes up", "node-2 *", "digits:1");
    assertThat(mesh.ask(ENTRY, "mesh", "top", "--once").err()).contains("UNAUTHENTICATED");
  }

  @Test
  void anOperatorLoadsAndUnloadsOnTheEntryNodeAndOnAPeer() throws Exception {
    for (int node : List.of(ENTRY, HOLDER)) {
      String path = "nodes/" + id(node);
      HttpRequest.Builder load =
          post(path + "/load", ECHO).headers(echoProof(operator, node, "LoadModel"));
      assertThat(ok(load).path("stage").asText()).isEqualTo("READY");
      assertError(load, 401, "used before");
      JsonNode unloaded =
          ok(post(path + "/unload", ECHO).headers(echoProof(operator, node, "UnloadModel")));
      assertThat(unloaded.path("unloaded").asInt()).isOne();
    }
  }

  @Test
  void aProofHoldsOnlyForItsOperatorNodeMethodAndModel() throws Exception {
    String path = "nodes/" + id(HOLDER) + "/unload";
    assertError(post(path, ECHO).header("x-api-key", viewer), 401, "Rhizome-Operator is missing");
    assertError(
        post(path, ECHO).headers(echoProof(mesh.node(ENTRY).key(), HOLDER, "UnloadModel")),
        403,
        "does not belong to an operator");
    assertError(
        post(path, ECHO).headers(echoProof(operator, ENTRY, "UnloadModel")), 401, "does not match");
    assertError(
        post(path, "{\"name\":\"echo\",\"replace_vectors\":true}")
            .headers(echoProof(operator, HOLDER, "UnloadModel")),
        401,
        "does not match");
    assertError(
        post(path, ECHO).headers(echoProof(operator, HOLDER, "LoadModel")), 401, "does not match");
    assertError(
        post(path, "{\"name\":\"digits\"}").headers(echoProof(operator, HOLDER, "UnloadModel")),
        401,
        "does not match");
  }

  @Test
  void anOperatorAppliesAndRollsBackPolicy() throws Exception {
    apply("kind: Site\nname: lab\nspec: {tier: edge, region: eu}");
    JsonNode outdated = plan("kind: Site\nname: lab\nspec: {tier: edge, region: asia}");
    apply("kind: Site\nname: lab\nspec: {tier: edge, region: us}");
    assertError(proposal(operator, outdated), 409, "Site/lab");

    String first =
        read("policy/history?kind=Site&name=lab").at("/records/1/changes/0/yaml").asText();
    assertThat(send(proposal(mesh.node(ENTRY).key(), plan(first))).statusCode()).isEqualTo(403);
    apply(first);

    assertThat(mesh.operate(HOLDER, "policy", "ls", "Site/lab", "-o", "yaml").out())
        .contains("region: eu");
  }

  @Test
  void errorsNameTheInvalidField() throws Exception {
    assertError(
        to("explain?modle=digits").header("x-api-key", viewer), 400, "did you mean 'model'");
    assertError(
        to("explain?model=digits&bytes=-1").header("x-api-key", viewer),
        400,
        "bytes must be a whole number from 0, not '-1'");
    assertError(
        to("challenge?node=" + operator.id()).header("x-api-key", viewer),
        404,
        "not a live member");
    assertError(
        post("policy/plan", "{\"yaml\":\"kind: Sit\"}").header("x-api-key", viewer),
        400,
        "yaml:1: unknown kind 'Sit'");
    assertError(post("policy/proposals", "{\"id\":\"00\"}"), 400, "id must be 16 bytes");
    assertError(post("policy/proposals", "{"), 400, "malformed");
    assertError(post("nodes/x/load", ECHO), 400, "a node id has 52");
  }

  @ParameterizedTest
  @CsvSource({
    "curl, curl, sh -c, 4",
    "Python, python3, python3 -c, 4",
    "JavaScript, node, node --input-type=module -e, 5"
  })
  void theExamplesRunUnchanged(String language, String program, String interpreter, int count)
      throws Exception {
    Path root = Checkout.find().root();
    Assumptions.assumeTrue(
        Command.run(root, LIMIT, List.of("env", program, "--version")).exit() == 0,
        program + " is not installed");
    HttpResponse<String> page = send(HttpRequest.newBuilder(URI.create(url() + "/docs")));
    assertThat(page.headers().firstValue("content-security-policy").orElseThrow())
        .startsWith("default-src 'self';");
    List<MatchResult> examples =
        EXAMPLE
            .matcher(page.body())
            .results()
            .filter(example -> example.group(2).equals(language))
            .toList();
    assertThat(examples).hasSize(count);
    for (MatchResult example : examples) {
      String topic = example.group(1);
      List<String> words =
          new ArrayList<>(
              List.of(
                  "env",
                  "no_proxy=127.0.0.1",
                  "RHIZOME_URL=" + url(),
                  "RHIZOME_API_KEY=" + (topic.equals("mesh") ? viewer : client),
                  "RHIZOME_OPERATOR_KEY=" + mesh.operatorKey()));
      words.addAll(List.of(interpreter.split(" ", -1)));
      words.add(example.group(3));
      assertThat(Command.run(root, LIMIT, words).orThrow().out())
          .contains(EXAMPLE_OUTPUT.get(topic));
    }
  }

  private void apply(String yaml) throws Exception {
    long version = ok(proposal(operator, plan(yaml))).path("version").asLong();
    eventually(
        () -> assertThat(read("policy").path("version").asLong()).isGreaterThanOrEqualTo(version));
  }

  private JsonNode plan(String yaml) throws Exception {
    return ok(
        post("policy/plan", JSON.writeValueAsString(Map.of("yaml", yaml)))
            .header("x-api-key", viewer));
  }

  private HttpRequest.Builder proposal(KeyFile signer, JsonNode plan) throws Exception {
    ObjectNode body = plan.deepCopy();
    ObjectNode change =
        ((ObjectNode) body.at("/changes/0")).retain("kind", "name", "expected", "body");
    String id = UUID.randomUUID().toString().replace("-", "");
    String signature =
        sign(
            signer,
            "rhizome-proposal-v1\0".getBytes(UTF_8),
            HEX.parseHex(id),
            encode(body.path("mesh")),
            encode(body.path("basis")),
            new byte[] {0, 0, 0, 1},
            encode(change.path("kind")),
            encode(change.path("name")),
            encode(change.path("expected")),
            new byte[] {1},
            encode(change.path("body")));
    body.put("id", id)
        .put("operator", HEX.formatHex(signer.id().bytes()))
        .put("signature", signature);
    return post("policy/proposals", body.toString());
  }

  private static byte[] encode(JsonNode value) {
    byte[] text = value.asText().getBytes(UTF_8);
    return value.isNumber()
        ? ByteBuffer.allocate(Long.BYTES).putLong(value.asLong()).array()
        : ByteBuffer.allocate(Integer.BYTES + text.length).putInt(text.length).put(text).array();
  }

  private String[] echoProof(KeyFile signer, int node, String method) throws Exception {
    return proof(
        signer,
        node,
        "rhizome.v1.AdminService/" + method,
        LoadModelRequest.newBuilder().setName("echo").build().toByteArray());
  }

  private String[] proof(KeyFile signer, int node, String method, byte[] message) throws Exception {
    JsonNode challenge = node == ENTRY ? ok(to("challenge")) : read("challenge?node=" + id(node));
    String nonce = challenge.path("nonce").asText();
    String signature =
        sign(
            signer,
            ("rhizome-admin-v1\0" + method + "\0").getBytes(UTF_8),
            HEX.parseHex(challenge.path("node_id").asText() + nonce),
            MessageDigest.getInstance("SHA-256").digest(message));
    return new String[] {
      "Rhizome-Operator",
      HEX.formatHex(signer.id().bytes()),
      "Rhizome-Nonce",
      nonce,
      "Rhizome-Signature",
      signature
    };
  }

  private static String sign(KeyFile signer, byte[]... parts) throws GeneralSecurityException {
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initSign(signer.key());
    for (byte[] part : parts) {
      signature.update(part);
    }
    return HEX.formatHex(signature.sign());
  }

  private String id(int node) throws IOException {
    return mesh.node(node).key().id().toString();
  }

  private String url() {
    return "http://127.0.0.1:" + mesh.node(ENTRY).httpPort();
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create(url() + "/admin/v1/" + path));
  }

  private HttpRequest.Builder post(String path, String body) {
    return to(path).POST(BodyPublishers.ofString(body));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.timeout(LIMIT).build(), BodyHandlers.ofString());
  }

  private JsonNode read(String path) throws Exception {
    return ok(to(path).header("x-api-key", viewer));
  }

  private JsonNode ok(HttpRequest.Builder request) throws Exception {
    HttpResponse<String> response = send(request);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JSON.readTree(response.body());
  }

  private void assertError(HttpRequest.Builder request, int status, String text) throws Exception {
    HttpResponse<String> response = send(request);
    assertThat(response.statusCode() + " " + response.body())
        .startsWith(status + " ")
        .contains(text);
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().pollDelay(Duration.ZERO).atMost(LIMIT).untilAsserted(assertion);
  }
}
