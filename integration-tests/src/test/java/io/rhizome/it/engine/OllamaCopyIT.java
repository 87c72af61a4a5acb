// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Directories;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Models travel between two real Ollamas, each beside its own node. {@code RHIZOME_REAL_ENGINES}
 * names a directory that {@code .ci/install-engines} filled. Without it the tests are skipped, and
 * say so. The only registry that Ollama calls is a mock on loopback.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OllamaCopyIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String MODEL = "smol:135m";

  /** The same weights with another system prompt. */
  private static final String VARIANT = "pirate:135m";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<OllamaServer> ollamas = new ArrayList<>();
  private LocalMesh mesh;

  @BeforeAll
  void start() throws IOException, InterruptedException {
    if (!OllamaServer.isInstalled()) {
      System.out.println("SKIPPED OllamaCopyIT: " + OllamaServer.UNAVAILABLE);
      Assumptions.abort(OllamaServer.UNAVAILABLE);
    }
    mesh = LocalMesh.create(Checkout.find(), 2);
    mesh.useQuickJit();
    for (int i = 1; i <= 2; i++) {
      ollamas.add(OllamaServer.in(mesh.directory(), String.valueOf(i)));
    }
    ollamas.getFirst().addInstalledModels();
    for (OllamaServer ollama : ollamas) {
      ollama.start(OllamaServer.program());
    }
    mesh.node(1).start("--set", "engines=" + ollama(1));
    // The limit leaves time to cut a copy.
    mesh.node(2).start("--set", "engines=" + ollama(2), "--set", "transfer.maxRate=30000000");
    mesh.awaitReady();
    await(() -> digest(node(2), MODEL).isPresent());
    ObjectNode variant = JSON.createObjectNode().put("model", VARIANT).put("from", MODEL);
    assertThat(
            send("POST", ollama(1) + "/api/create", variant.put("system", "Arr.").toString())
                .body())
        .contains("success");
    await(() -> digest(node(2), VARIANT).isPresent());
    await(() -> mesh.tryToOperate(2, "engine", "ls").out().contains("Ollama"));
  }

  @AfterAll
  void stop() {
    ollamas.forEach(OllamaServer::close);
    if (mesh != null) {
      mesh.close();
    }
  }

  @Test
  @Order(1)
  void aCopyThatWasCutContinuesAndKeepsTheDigest() throws Exception {
    HttpRequest pull = request("POST", node(2) + "/api/pull", named(MODEL)).build();
    try (Stream<String> lines = http.send(pull, BodyHandlers.ofLines()).body()) {
      assertThat(
              lines
                  .map(OllamaCopyIT::json)
                  .anyMatch(line -> line.path("completed").asLong() > 50_000_000))
          .isTrue();
    }
    await(() -> !get(node(2) + "/admin/v1/mesh").toString().contains("FETCHING"));
    assertThat(digest(ollama(2), MODEL)).isEmpty();

    List<JsonNode> steps = load(MODEL);

    long total = steps.get(0).path("bytes_total").asLong();
    assertThat(fetched(steps)).isPositive().isLessThan(total - 40_000_000);
    assertThat(digest(ollama(2), MODEL)).isPresent().isEqualTo(digest(ollama(1), MODEL));
    assertThat(names(ollama(2) + "/api/tags")).containsExactly(MODEL);
    assertThat(names(ollama(2) + "/api/ps")).containsExactly(MODEL);
    assertThat(bytesIn(models(2))).isLessThan(total + 10_000);
    assertThat(bytesIn(mesh.node(2).directory().resolve("models"))).isLessThan(total / 10);
  }

  @Test
  @Order(2)
  void ollamaStopUnloadsAllCopies() throws Exception {
    mesh.operate(1, "model", "load", MODEL);
    assertThat(names(ollama(1) + "/api/ps")).containsExactly(MODEL);
    runOllama("stop", MODEL).orThrow();
    await(() -> names(ollama(1) + "/api/ps").isEmpty() && names(ollama(2) + "/api/ps").isEmpty());
  }

  @Test
  @Order(3)
  void ollamaPullsOnlyNewLayersFromAPeerAndCopiesAndRemovesOnItsOwnMachine() throws Exception {
    long before = fetchedBytes();
    runOllama("pull", VARIANT).orThrow();
    assertThat(fetchedBytes() - before).isBetween(1L, 10_000L);
    assertThat(digest(ollama(2), VARIANT)).isPresent().isEqualTo(digest(ollama(1), VARIANT));

    runOllama("cp", VARIANT, "mine").orThrow();
    runOllama("rm", VARIANT).orThrow();
    assertThat(names(ollama(2) + "/api/tags")).containsExactlyInAnyOrder(MODEL, "mine:latest");
    assertThat(names(ollama(1) + "/api/tags")).containsExactlyInAnyOrder(MODEL, VARIANT);
    assertThat(runOllama("rm", VARIANT).err()).contains("is not in this machine's Ollama, but on");

    HttpRequest proxied =
        request("DELETE", node(2) + "/api/delete", named("mine"))
            .header("X-Forwarded-For", "192.0.2.1")
            .build();
    assertThat(http.send(proxied, BodyHandlers.ofString()).statusCode()).isIn(401, 403);
    mesh.operate(2, "model", "rm", "mine");
    assertThat(names(ollama(2) + "/api/tags")).containsExactly(MODEL);
  }

  @Test
  @Order(4)
  void aRouteKeepsAModelAwayAndAPlacementBringsIt() throws Exception {
    apply("kind: Route\nname: far\nspec: {models: pirate-135m, residencyZones: [moon]}\n");
    assertThat(mesh.tryToOperate(2, "model", "load", VARIANT).err()).contains("policy keeps");
    assertThat(mesh.tryToOperate(2, "model", "pull", VARIANT).err()).contains("policy keeps");
    assertThat(digest(ollama(2), VARIANT)).isEmpty();

    apply(
"""
kind: Route
name: far
spec: {models: other, residencyZones: [moon]}
---
kind: Placement
name: both
spec: {model: "pirate:135m", replicas: {min: 2}}
""");
    await(() -> digest(ollama(2), VARIANT).equals(digest(ollama(1), VARIANT)));
  }

  @Test
  @Order(5)
  void onlyTheRegistryReplacesAModelAndAPeerSuppliesTheLayers() throws Exception {
    AtomicReference<String> published = new AtomicReference<>("");
    HttpServer registry = startRegistryWithoutLayers(published);
    try {
      String repository = "127.0.0.1:" + registry.getAddress().getPort() + "/team/seeing";
      String name = repository + ":latest";
      install(2, repository, manifestOfModel());
      await(() -> digest(node(2), name).isPresent());
      Optional<String> own = digest(ollama(2), name);
      // A GGUF file of version 3 without tensors or metadata.
      byte[] projector = Arrays.copyOf(new byte[] {'G', 'G', 'U', 'F', 3}, 2 << 20);
      ObjectNode newer = withLayer("projector", projector, projector.length);
      install(1, repository, newer);

      await(() -> runOllama("pull", "--insecure", name).err().contains("keeps its own"));
      assertThat(digest(ollama(2), name)).isEqualTo(own);
      assertThat(blob(2, projector)).doesNotExist();

      published.set(newer.toString());
      runOllama("pull", "--insecure", name).orThrow();

      assertThat(digest(ollama(2), name)).isEqualTo(digest(ollama(1), name)).isNotEqualTo(own);
      assertThat(blob(2, projector)).hasBinaryContent(projector);
      assertThat(names(ollama(2) + "/api/tags")).noneMatch(tag -> tag.contains("arriving"));
    } finally {
      registry.stop(0);
    }
  }

  @Test
  @Order(6)
  void aCopyThatDoesNotFitOnTheDiskFetchesNothing() throws Exception {
    long tooMany = Files.getFileStore(models(2)).getUsableSpace() + (20L << 30);
    install(1, "127.0.0.1:1/team/huge", withLayer("adapter", new byte[1], tooMany));
    String name = "127.0.0.1:1/team/huge:latest";
    await(() -> digest(node(2), name).isPresent());
    long before = fetchedBytes();

    assertThat(mesh.tryToOperate(2, "model", "load", name).err()).contains("MiB to spare");
    assertThat(fetchedBytes()).isEqualTo(before);
  }

  @Test
  @Order(7)
  void eachTensorTravelsOnceAndNoneForMlxReachesAPc() throws Exception {
    copyTensors("old", "0.24");
  }

  /** A file in the place of the directory fails as the colon does on Windows. */
  @Test
  @Order(8)
  void anOllamaThatCannotStoreANameWithAPortFetchesNothing() throws Exception {
    String name = create(1, "refused:1b");
    Path obstacle = models(2).resolve("manifests/127.0.0.1:1");
    Directories.delete(Files.createDirectories(obstacle));
    Files.createFile(obstacle);
    long before = fetchedBytes();

    assertThat(mesh.tryToOperate(2, "model", "load", name).err())
        .contains("Ollama 0.24", "update Ollama to 0.40");
    assertThat(fetchedBytes()).isEqualTo(before);
    Files.delete(obstacle);
  }

  @Test
  @Order(9)
  void aLayoutThatTheNodeDoesNotKnowFetchesNothingAndNamesOllamasRelease() throws Exception {
    ObjectNode manifest = manifestOfModel();
    manifest.set("parts", manifest.remove("layers"));
    install(1, "127.0.0.1:2/team/unknown", manifest);
    String name = "127.0.0.1:2/team/unknown:latest";
    await(() -> digest(node(2), name).isPresent());
    long before = fetchedBytes();

    assertThat(mesh.tryToOperate(2, "model", "load", name).err())
        .contains("Ollama 0.24", "a layout that this node does not know", "update Rhizome");
    assertThat(fetchedBytes()).isEqualTo(before);
  }

  /** Updates the second Ollama in place, to the program that RHIZOME_NEW_OLLAMA names. */
  @Test
  @Order(10)
  void modelsTravelToAndFromANewOllama() throws Exception {
    String newOllama = System.getenv().getOrDefault("RHIZOME_NEW_OLLAMA", "");
    Assumptions.assumeFalse(
        newOllama.isEmpty(), "set RHIZOME_NEW_OLLAMA to the program of Ollama 0.40");
    String kept = create(2, "kept:1b");
    ollamas.get(1).close();
    ollamas.get(1).start(newOllama);
    await(() -> digest(ollama(2), kept).isPresent());

    String created = create(2, "created:1b");
    assertThat(models(2).resolve("manifests/registry.ollama.ai/library/created")).doesNotExist();
    copy(kept, 1);
    copy(created, 1);
    assertThat(send("POST", ollama(1) + "/api/generate", named(created)).body())
        .contains("\"done\":true");

    ObjectNode list = JSON.createObjectNode().put("model", "listed:1b");
    list.putArray("list").add(created);
    assertThat(send("POST", ollama(2) + "/api/create", list.toString()).body()).contains("success");
    copy("listed:1b", 1);

    byte[] projector = Arrays.copyOf(new byte[] {'G', 'G', 'U', 'F', 3}, 3 << 20);
    install(1, "127.0.0.1:2/team/large", withLayer("projector", projector, projector.length));
    copy("127.0.0.1:2/team/large:latest", 2);
    assertThat(blob(2, projector)).hasBinaryContent(projector);
    copyTensors("new", "0.40");
    assertThat(names(ollama(2) + "/api/tags")).noneMatch(tag -> tag.contains("arriving"));
  }

  /** Offers the second Ollama a model of tensors: first for MLX, then for a runner that it has. */
  private void copyTensors(String word, String release) throws Exception {
    byte[] tensor = Arrays.copyOf(word.getBytes(StandardCharsets.UTF_8), 2 << 20);
    ObjectNode manifest = withLayer("tensor", tensor, tensor.length);
    String repository = "127.0.0.1:2/team/" + word;
    install(1, repository + "-mlx", manifest);
    install(1, repository, manifest.put("runner", "llamacpp"));
    await(() -> digest(node(2), repository + "-mlx:latest").isPresent());
    long before = fetchedBytes();

    assertThat(mesh.tryToOperate(2, "model", "load", repository + "-mlx:latest").err())
        .contains("for MLX", "Ollama " + release);
    assertThat(fetchedBytes()).isEqualTo(before);

    copy(repository + ":latest", 2);
    assertThat(fetchedBytes() - before).isEqualTo(tensor.length);
    assertThat(blob(2, tensor)).hasBinaryContent(tensor);
  }

  /** Creates a variant of the model in one Ollama, and waits until the other node knows it. */
  private String create(int i, String name) throws Exception {
    ObjectNode body =
        JSON.createObjectNode().put("model", name).put("from", MODEL).put("system", name);
    assertThat(send("POST", ollama(i) + "/api/create", body.toString()).body()).contains("success");
    await(() -> digest(node(3 - i), name).isPresent());
    return name;
  }

  /** Copies a model into one Ollama without loading it. */
  private void copy(String name, int to) throws Exception {
    await(() -> digest(node(to), name).isPresent());
    assertThat(send("POST", node(to) + "/api/pull", named(name)).body()).contains("success");
    assertThat(digest(ollama(1), name)).isPresent().isEqualTo(digest(ollama(2), name));
  }

  /** Starts a registry that has only this manifest, and nothing while that is empty. */
  private static HttpServer startRegistryWithoutLayers(AtomicReference<String> manifest)
      throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/v2/team/seeing/manifests/",
        exchange -> {
          try (exchange) {
            byte[] body = String.valueOf(manifest.get()).getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(body.length == 0 ? 404 : 200, body.length);
            exchange.getResponseBody().write(body);
          }
        });
    server.start();
    return server;
  }

  private ObjectNode manifestOfModel() throws IOException {
    return (ObjectNode)
        json(Files.readString(models(1).resolve("manifests/registry.ollama.ai/library/smol/135m")));
  }

  /** Gives the first Ollama a layer, and returns the model's manifest with it. */
  private ObjectNode withLayer(String kind, byte[] content, long statedBytes) throws IOException {
    Files.write(blob(1, content), content);
    ObjectNode manifest = manifestOfModel();
    manifest
        .withArrayProperty("layers")
        .addObject()
        .put("mediaType", "application/vnd.ollama.image." + kind)
        .put("digest", "sha256:" + sha256(content))
        .put("size", statedBytes);
    return manifest;
  }

  private Path blob(int i, byte[] content) {
    return models(i).resolve("blobs/sha256-" + sha256(content));
  }

  private static String sha256(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  private void install(int i, String repository, JsonNode manifest) throws IOException {
    Path directory = Files.createDirectories(models(i).resolve("manifests").resolve(repository));
    Files.writeString(directory.resolve("latest"), manifest.toString());
  }

  private void apply(String yaml) throws IOException, InterruptedException {
    Path file = Files.writeString(mesh.directory().resolve("policy.yaml"), yaml);
    mesh.operate(2, "apply", "-f", file.toString());
  }

  private List<JsonNode> load(String model) throws IOException, InterruptedException {
    return mesh.operate(2, "model", "load", model, "--json")
        .out()
        .lines()
        .map(OllamaCopyIT::json)
        .toList();
  }

  private static long fetched(List<JsonNode> steps) {
    return steps.stream()
        .mapToLong(step -> step.path("bytes_fetched").asLong())
        .max()
        .orElseThrow();
  }

  private long fetchedBytes() throws IOException, InterruptedException {
    Matcher metric =
        Pattern.compile("(?m)^rhizome_transfer_bytes_total\\{.*direction=\"in\".*} (\\S+)$")
            .matcher(send("GET", node(2) + "/metrics", "").body());
    assertThat(metric.find()).isTrue();
    return (long) Double.parseDouble(metric.group(1));
  }

  /** Runs Ollama's own command against the second node. */
  private Command runOllama(String... arguments) throws IOException, InterruptedException {
    List<String> words =
        new ArrayList<>(
            List.of(
                "env",
                "HOME=" + mesh.directory(),
                "OLLAMA_HOST=" + node(2),
                OllamaServer.program()));
    words.addAll(List.of(arguments));
    return Command.run(mesh.directory(), LIMIT, words);
  }

  private static long bytesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private Optional<String> digest(String url, String model)
      throws IOException, InterruptedException {
    return get(url + "/api/tags")
        .path("models")
        .valueStream()
        .filter(tag -> tag.path("name").asText().equals(model))
        .map(tag -> tag.path("digest").asText())
        .findFirst();
  }

  private List<String> names(String url) throws IOException, InterruptedException {
    return get(url).path("models").valueStream().map(tag -> tag.path("name").asText()).toList();
  }

  private JsonNode get(String url) throws IOException, InterruptedException {
    return json(send("GET", url, "").body());
  }

  private HttpResponse<String> send(String method, String url, String body)
      throws IOException, InterruptedException {
    return http.send(request(method, url, body).build(), BodyHandlers.ofString());
  }

  private static HttpRequest.Builder request(String method, String url, String body) {
    return HttpRequest.newBuilder(URI.create(url))
        .timeout(LIMIT)
        .method(method, BodyPublishers.ofString(body));
  }

  private static JsonNode json(String text) {
    try {
      return JSON.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(300))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(condition);
  }

  private static String named(String model) {
    return JSON.createObjectNode().put("model", model).toString();
  }

  private Path models(int i) {
    return ollamas.get(i - 1).models();
  }

  private String ollama(int i) {
    return ollamas.get(i - 1).url();
  }

  private String node(int i) {
    return "http://127.0.0.1:" + mesh.node(i).httpPort();
  }
}
