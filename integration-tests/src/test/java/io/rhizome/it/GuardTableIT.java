// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.GuardedNode.CHAT;
import static io.rhizome.it.GuardedNode.DETECTOR;
import static io.rhizome.it.GuardedNode.EMBEDDER;
import static io.rhizome.it.GuardedNode.LIMIT;
import static io.rhizome.it.GuardedNode.TENSORS;
import static io.rhizome.it.GuardedNode.authorization;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicContainer.dynamicContainer;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.google.protobuf.TextFormat;
import io.rhizome.it.GuardedNode.Answer;
import io.rhizome.it.GuardedSources.Pipeline;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.monitoring.Scrape;
import io.rhizome.it.monitoring.SpanCollector;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.ListRolloutsRequest;
import io.rhizome.v1.RolloutServiceGrpc;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Runs every way into a node against every guard. A row names the guards that do not apply to it,
 * and why. A new route or method needs a row, or an entry in {@link #NO_INFERENCE}.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class GuardTableIT {
  /** The POST routes and gRPC methods that run no model. A GET has no input to run one on. */
  private static final Pattern NO_INFERENCE =
      Pattern.compile(
          String.join(
              "|",
              "GET .*",
              "DELETE /v1/responses/\\{id}",
              "rhizome\\.v1\\.(Alert|Drift|Problem)Service/.*",
              "POST /admin/v1/(nodes/\\{node}/(un)?load|policy/(plan|proposals)|rollouts/plan)",
              "POST /admin/v1/(nodes/\\{node}/(pause|attach|detach)|console/sign-in)",
              "POST /admin/v1/nodes/\\{node}/(backlogs|discard)",
              "POST /admin/v1/nodes/\\{node}/remove|POST /api/(pull|copy)|DELETE /api/delete",
              "rhizome\\.v1\\.ConsoleService/.*",
              "POST /v2/repository/(index|models/\\{model}/(un)?load)",
              "POST /v1/jobs/\\{id}/(cancel|retry)",
              "grpc\\.(health|reflection)\\..*",
              "rhizome\\.v1\\.(Admin|CommandRelay|Engine|Entry|Pipeline|Placement|Policy|Report|Rollout)Service/.*",
              "rhizome\\.v1\\.(JobStore|Pairing|Store|Support|Upgrade)Service/.*",
              "rhizome\\.v1\\.RequestService/ListRequests",
              // Only an operator starts a test under load, whose requests have no key or tenant.
              "rhizome\\.v1\\.RequestService/RunBench",
              "POST /admin/v1/pairing/(codes|withdraw)",
              "rhizome\\.v1\\.BundleService/.*",
              "rhizome\\.v1\\.JobService/(GetUpload|ListJobs|ReadResults|(Get|Watch|Cancel|Retry)Job)",
              "inference\\.GRPCInferenceService/Server(Live|Ready|Metadata)",
              "inference\\.GRPCInferenceService/Model(Ready|Metadata|Config|Statistics)",
              "inference\\.GRPCInferenceService/Repository(Index|ModelLoad|ModelUnload)"));

  private static final Map<Guard, String> OF_TENSORS =
      Map.of(
          Guard.TOKEN_LIMIT, "only the APIs of language models count tokens",
          Guard.TOKEN_METRICS, "only the APIs of language models count tokens");
  private static final Map<Guard, String> OF_ENGINES =
      Map.of(Guard.TRIAL, "the models of attached engines have no versions to roll out");

  private static final String PIPELINE = "steps";
  private static final byte[] READING = "[7]".getBytes(StandardCharsets.UTF_8);
  private static final String WRONG_PASSWORD = "wr0ng-pa55";
  private static final String CHAT_BODY =
      "{\"model\":\"chat\",\"max_tokens\":2,\"messages\":[{\"role\":\"user\",\"content\":\"Hi\"}]}";
  private static final WayIn CHATTING =
      WayIn.rest("POST /v1/chat/completions", "", CHAT, WorstBodies.JSON, CHAT_BODY);
  private static final Pattern ANSWERED =
      Pattern.compile("the new one has answered (\\d+), the old one (\\d+)");
  private static final List<String> ROLLED_OUT =
      List.of(TENSORS, DETECTOR, EMBEDDER, GuardedNode.FINDER);

  private final ExecutorService background = Executors.newSingleThreadExecutor();
  private final Map<String, String> keysByTenant = new HashMap<>();

  /** The requests that each model's trial must have counted; empty before the rollouts. */
  private final Map<String, Integer> trialRequests = new HashMap<>();

  private SpanCollector spans;
  private GuardedNode node;
  private @Nullable GuardedSources sources;

  /** The columns. {@code TRIAL} is last, because it counts all requests once it has begun. */
  private enum Guard {
    NO_KEY,
    DELETED_KEY,
    VIEWER_KEY,
    MODEL_OF_ANOTHER_TENANT,
    RATE_LIMIT,
    CONCURRENCY_LIMIT,
    TOKEN_LIMIT,
    PRIORITY,
    RESIDENCY,
    REQUEST_METRICS,
    TOKEN_METRICS,
    TRIAL
  }

  /** A way in, with the reason for each guard that does not apply to it. */
  private record Row(WayIn way, Map<Guard, String> exempt) {
    Row except(Guard guard, String why) {
      Map<Guard, String> more = new EnumMap<>(Guard.class);
      more.putAll(exempt);
      more.put(guard, why);
      return new Row(way, more);
    }
  }

  private List<Row> table() throws TextFormat.ParseException {
    List<Row> rows = new ArrayList<>(tensorRows());
    rows.addAll(engineRows());
    rows.add(
        new Row(WayIn.frigate(), OF_TENSORS).except(Guard.PRIORITY, "Frigate cannot name a class"));
    String noKey = "a pipeline has no key; an operator's document names its tenant";
    rows.add(
        new Row(
                new WayIn(WayIn.SOURCE, "", TENSORS, (any, key, headers) -> publish(key)),
                OF_TENSORS)
            .except(Guard.NO_KEY, noKey)
            .except(Guard.DELETED_KEY, noKey)
            .except(Guard.VIEWER_KEY, noKey));
    String texts = "{\"model\":\"embedding\",\"input\":\"the cat\"}";
    rows.add(
        new Row(
            WayIn.rest("POST /v1/embeddings", "", EMBEDDER, WorstBodies.JSON, texts), Map.of()));
    rows.add(
        new Row(WayIn.rest("POST /api/embed", "", EMBEDDER, WorstBodies.JSON, texts), Map.of()));
    rows.add(
        new Row(WayIn.restJob("batch line", EMBEDDER, batchLine("/v1/embeddings", texts)), Map.of())
            .except(Guard.TRIAL, "an embedder's job names the version of its submission"));
    return rows;
  }

  /** Sends a message through the pipeline of the key's tenant. */
  private Answer publish(String key) throws Exception {
    String tenant =
        keysByTenant.keySet().stream().filter(one -> key(one).equals(key)).findAny().orElseThrow();
    return sources().send("of-" + tenant, READING);
  }

  /** Starts the broker on first use, so that only these rows need it. */
  private GuardedSources sources() throws Exception {
    if (sources == null) {
      List<Pipeline> all = new ArrayList<>();
      for (String tenant : keysByTenant.keySet()) {
        all.add(Pipeline.of("of-" + tenant, TENSORS, "tenant: " + tenant, "priority: interactive"));
      }
      all.add(Pipeline.of("ward-model", TENSORS));
      all.add(Pipeline.of("ward-alias", "nickname"));
      all.add(Pipeline.of("ward-pipeline", PIPELINE));
      all.add(Pipeline.of("locked-out", TENSORS).reading("passwordSecret: wrong"));
      node.setSecret("wrong", WRONG_PASSWORD);
      sources = new GuardedSources(node, all);
    }
    return sources;
  }

  private static List<Row> tensorRows() throws TextFormat.ParseException {
    ModelInferRequest request =
        TextFormat.parse(
            "model_name: 'echo' inputs {name: 'x' datatype: 'FP32' shape: 1 contents {fp32_contents: 7}}",
            ModelInferRequest.class);
    String input = "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],%s}]}";
    String json = input.formatted("\"data\":[7]");
    String head = input.formatted("\"parameters\":{\"binary_data_size\":4}");
    String length = "inference-header-content-length";
    String infer = "POST /v2/models/{model}/infer";
    String predict = "POST /v1/models/{model}:predict";
    String instances = "{\"instances\":[7]}";
    String form = WorstBodies.part("image", "[]") + "--b--\r\n";
    List<Row> rows = new ArrayList<>();
    Stream.of(
            WayIn.grpc(request),
            WayIn.stream(request),
            WayIn.rest(infer, "JSON", TENSORS, WorstBodies.JSON, json),
            WayIn.rest(
                infer,
                "binary",
                TENSORS,
                Map.of(length, String.valueOf(head.length())),
                head + "\0\0\0\0"),
            WayIn.rest(infer, "raw", TENSORS, Map.of(length, "0"), "\0\0\0\0"),
            WayIn.rest(infer, "image", DETECTOR, Map.of("content-type", "image/png"), "[]"),
            WayIn.rest("POST /v1/vision/detection", "", DETECTOR, WorstBodies.FORM, form),
            WayIn.rest("POST /v1/vision/custom/{model}", "", DETECTOR, WorstBodies.FORM, form),
            WayIn.rest(infer, "pipeline", PIPELINE, WorstBodies.JSON, json).running(TENSORS),
            WayIn.rest(predict, "", TENSORS, WorstBodies.JSON, instances),
            WayIn.rest(predict, "pipeline", PIPELINE, WorstBodies.JSON, instances).running(TENSORS),
            WayIn.restJob("pipeline", PIPELINE, json).running(TENSORS),
            WayIn.restJob("tensors", TENSORS, json),
            WayIn.grpcJob(request))
        .forEach(way -> rows.add(new Row(way, OF_TENSORS)));
    String versioned = "POST /v2/models/{model}/versions/{version}/infer";
    rows.add(
        new Row(WayIn.rest(versioned, "", TENSORS, WorstBodies.JSON, json), OF_TENSORS)
            .except(Guard.TRIAL, "a request that names a version is neither moved nor counted"));
    return rows;
  }

  private static List<Row> engineRows() throws TextFormat.ParseException {
    ModelInferRequest request =
        TextFormat.parse(
            "model_name: 'chat' inputs {name: 'text_input' datatype: 'BYTES' shape: 1 contents {bytes_contents: 'Hi'}}",
            ModelInferRequest.class);
    String tensor =
        "{\"inputs\":[{\"name\":\"text_input\",\"datatype\":\"BYTES\",\"shape\":[1],\"data\":[\"Hi\"]}]}";
    String prompt = "{\"model\":\"chat\",\"max_tokens\":2,\"prompt\":\"Hi\"}";
    String input = "{\"model\":\"chat\",\"input\":\"Hi\"}";
    // The mock answers these routes with the request.
    String usage = ",\"usage\":{\"input_tokens\":1,\"output_tokens\":2}}";
    String echoed = CHAT_BODY.replaceFirst("}$", usage);
    String ranked = input.replaceFirst("}$", usage);
    List<Row> rows = new ArrayList<>();
    Stream.of(
            WayIn.grpc(request),
            WayIn.stream(request),
            toEngine("/v2/models/{model}/infer", "", tensor),
            CHATTING,
            toEngine(
                "/v1/chat/completions",
                "streamed",
                CHAT_BODY.replaceFirst("}$", ",\"stream\":true}")),
            toEngine("/v1/completions", "", prompt),
            toEngine("/v1/embeddings", "", input),
            toEngine("/embed", "", input.replace("input", "inputs")),
            toEngine("/v2/embed", "", input.replace("input", "texts")),
            toEngine("/v1/messages", "", echoed),
            toEngine("/v1/{path}", "", echoed),
            toEngine("/chat/completions", "", CHAT_BODY),
            toEngine("/completion", "", echoed),
            toEngine("/rerank", "", ranked),
            toEngine("/v1/rerank", "", ranked),
            toEngine("/v1/audio/transcriptions", "", echoed),
            toEngine("/v2/rerank", "", ranked),
            toEngine("/infill", "", echoed),
            toEngine("/tokenize", "", echoed),
            toEngine("/detokenize", "", echoed),
            toEngine("/api/chat", "", CHAT_BODY),
            toEngine("/api/generate", "", prompt),
            toEngine("/api/embed", "", input),
            WayIn.restJob("tensors", CHAT, tensor),
            WayIn.restJob("batch line", CHAT, batchLine("/v1/chat/completions", CHAT_BODY)))
        .forEach(way -> rows.add(new Row(way, OF_ENGINES)));
    rows.add(
        new Row(toEngine("/api/embeddings", "", input.replace("input", "prompt")), OF_ENGINES)
            .except(Guard.TOKEN_METRICS, "Ollama reports no counts on this older route"));
    rows.add(
        new Row(toEngine("/api/show", "", "{\"model\":\"chat\"}"), OF_ENGINES)
            .except(Guard.TOKEN_METRICS, "describing a model uses no tokens"));
    return rows;
  }

  private static WayIn toEngine(String path, String form, String body) {
    return WayIn.rest("POST " + path, form, CHAT, WorstBodies.JSON, body);
  }

  private static String batchLine(String url, String body) {
    return "{\"custom_id\":\"a\",\"method\":\"POST\",\"url\":\"%s\",\"body\":%s}"
        .formatted(url, body);
  }

  @BeforeAll
  void start() throws Exception {
    spans = new SpanCollector();
    node = new GuardedNode("telemetry.otlp=" + spans.url());
    for (var tenant :
        Map.of(
                "free", "{}",
                "deleted", "{}",
                "abroad", "{}",
                "other", "{models: [other]}",
                "no-rate", "{rate: 0}",
                "single", "{concurrency: 1}",
                "no-tokens", "{tokensPerMinute: 0}")
            .entrySet()) {
      keysByTenant.put(tenant.getKey(), node.tenant(tenant.getKey(), tenant.getValue()));
    }
    node.apply(
        """
        kind: Site
        name: here
        spec: {tier: edge, region: eu, residencyZone: eu}
        ---
        kind: Pipeline
        name: steps
        spec: {steps: [{model: echo}]}
        ---
        kind: Route
        name: abroad
        spec: {models: '*', tenants: [abroad], residencyZones: [us]}
        ---
        kind: Route
        name: ward
        spec: {models: ward-*, residencyZones: [us]}
        ---
        kind: Model
        name: nickname
        spec: {model: echo, versions: [1]}
        """);
    node.deleteKey(key("deleted"));
    node.runFirstJob(
        node.newJobId(),
        key("free"),
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[7]}]}");
    // Even a rate of 0 begins with a burst.
    await().until(() -> send(CHATTING, "no-rate").status() == 429);
  }

  @AfterAll
  void stop() {
    background.shutdownNow();
    if (sources != null) {
      sources.close();
    }
    node.close();
    spans.close();
  }

  @Test
  void everyRouteAndMethodThatRunsAModelHasARow() throws Exception {
    Set<String> entries = new TreeSet<>(node.routes());
    entries.addAll(node.methods());
    entries.add(WayIn.FRIGATE);
    entries.add(WayIn.SOURCE);
    entries.removeIf(NO_INFERENCE.asMatchPredicate());

    assertThat(new TreeSet<>(table().stream().map(row -> row.way().entry()).toList()))
        .isEqualTo(entries);
  }

  @Test
  void aRouteOnAPipelinesNameBindsTheInputsOfItsSource() throws Exception {
    assertRefused(sources().send("ward-model", READING), 403, "residency");
    assertRefused(sources().send("ward-alias", READING), 403, "more than its step 'nickname'");
    assertRefused(
        sources().send("ward-pipeline", READING), 403, "restricts pipeline 'ward-pipeline'");
  }

  @Test
  void aSourceShowsItsPasswordNeitherToViewersNorInTheLog() throws Exception {
    GuardedSources started = sources();
    await().until(() -> started.faults("locked-out").contains("not authorized"));

    for (String path :
        List.of("/admin/v1/pipelines", "/admin/v1/policy", "/admin/v1/problems", "/metrics")) {
      assertThat(node.get(path, node.viewerKey()).text())
          .doesNotContain(WRONG_PASSWORD, Mosquitto.PASSWORD);
    }
    assertThat(Files.readString(node.process().log()))
        .doesNotContain(WRONG_PASSWORD, Mosquitto.PASSWORD);
  }

  /** Threat model: the holder of a viewer key cannot "run inference". */
  @TestFactory
  Stream<DynamicNode> everyGuardHoldsOnEveryWayIn() throws Exception {
    List<Row> table = table();
    return Arrays.stream(Guard.values())
        .map(guard ->
            dynamicContainer(
                guard.name(),
                table.stream()
                    .filter(row -> !row.exempt().containsKey(guard))
                    .map(Row::way)
                    .map(way -> dynamicTest(way.toString(), () -> check(guard, way)))));
  }

  private void check(Guard guard, WayIn way) throws Exception {
    switch (guard) {
      case NO_KEY -> assertRefused(way.sender().send(node, "", Map.of()), 401, "needs an API key");
      case DELETED_KEY -> checkDeletedKey(way);
      case VIEWER_KEY ->
          assertRefused(way.sender().send(node, node.viewerKey(), Map.of()), 403, "of role viewer");
      case MODEL_OF_ANOTHER_TENANT -> assertRefused(send(way, "other"), 403, "may not use model");
      case RATE_LIMIT -> assertRefused(send(way, "no-rate"), 429, "requests a second");
      case CONCURRENCY_LIMIT -> checkConcurrency(way);
      case TOKEN_LIMIT -> assertRefused(send(way, "no-tokens"), 429, "tokens a minute");
      case PRIORITY -> checkPriority(way);
      case RESIDENCY -> assertRefused(send(way, "abroad"), 403, "residency");
      case REQUEST_METRICS -> checkCounted(way, 1, "rhizome_requests_total", "outcome", "served");
      case TOKEN_METRICS -> checkCounted(way, 1_000, "rhizome_tokens_total", "tenant", "free");
      case TRIAL -> checkTrial(way);
    }
  }

  /** After 20 invalid keys, an address gets 429 in place of 401. */
  private void checkDeletedKey(WayIn way) throws Exception {
    Answer answer = send(way, "deleted");
    assertRefused(answer, answer.text().contains("too many") ? 429 : 401, "key is not valid");
  }

  /** A chat that the engine stalls takes the tenant's only place. */
  private void checkConcurrency(WayIn way) throws Exception {
    node.engine().fail(MockEngine.Fault.STALL);
    Future<?> chat = background.submit(() -> awaitServed(CHATTING, "single"));
    try {
      await().until(node.engine()::counters, now -> now.running() + now.waiting() > 0);
      assertRefused(send(way, "single"), 429, "requests running");
    } finally {
      node.engine().fail(MockEngine.Fault.NONE);
      chat.get();
    }
    // The second request shows that the first gave the place back.
    awaitServed(way, "single");
    awaitServed(way, "single");
  }

  /** The span has the class by which the node queues the request. A job cannot raise its class. */
  private void checkPriority(WayIn way) throws Exception {
    long sinceNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
    assertServed(way.sender().send(node, key("free"), Map.of("rhizome-class", "interactive")));

    List<String> classes =
        await().until(() -> spans.texts("rhizome.class", sinceNanos), found -> !found.isEmpty());
    assertThat(classes).containsOnly(way.isJob() ? "batch" : "interactive");
  }

  private void checkCounted(WayIn way, int most, String metric, String... labels) throws Exception {
    double before = metrics().sum(metric, labels);
    assertServed(send(way, "free"));

    await()
        .untilAsserted(
            () -> assertThat(metrics().sum(metric, labels) - before).isBetween(1.0, (double) most));
  }

  private Scrape metrics() throws Exception {
    return Scrape.parse(node.get("/metrics", node.viewerKey()).text());
  }

  private void checkTrial(WayIn way) throws Exception {
    if (trialRequests.isEmpty()) {
      beginRollouts();
    }
    int before = trialRequests.getOrDefault(way.model(), 0);
    assertServed(send(way, "free"));

    int after = await().until(() -> answeredOnTrial(way.model()), count -> count > before);
    trialRequests.put(way.model(), after);
    assertThat(after).isEqualTo(before + 1);
  }

  private void beginRollouts() throws Exception {
    for (String model : ROLLED_OUT) {
      node.apply(
          "kind: Rollout\nname: %s\nspec: {from: 1, to: 2, duration: 1s}\n".formatted(model));
      trialRequests.put(model, 0);
    }
    node.pushModels();
    for (String model : ROLLED_OUT) {
      await().until(() -> answeredOnTrial(model) == 0);
    }
  }

  /** Returns the answers of both versions; -1 before the trial. */
  private int answeredOnTrial(String model) {
    return RolloutServiceGrpc.newBlockingStub(node.channel(authorization(node.viewerKey())))
        .listRollouts(ListRolloutsRequest.getDefaultInstance())
        .getRolloutsList()
        .stream()
        .filter(rollout -> rollout.getModel().equals(model))
        .map(rollout -> ANSWERED.matcher(rollout.getWaitingFor()))
        .filter(Matcher::find)
        .map(counts -> Integer.parseInt(counts.group(1)) + Integer.parseInt(counts.group(2)))
        .findFirst()
        .orElse(-1);
  }

  private String key(String tenant) {
    return Objects.requireNonNull(keysByTenant.get(tenant), tenant);
  }

  private Answer send(WayIn way, String tenant) throws Exception {
    return way.sender().send(node, key(tenant), Map.of());
  }

  /** A place is given back just after the response, so the next request may come too early. */
  private void awaitServed(WayIn way, String tenant) {
    await().untilAsserted(() -> assertServed(send(way, tenant)));
  }

  private static void assertServed(Answer answer) {
    assertThat(answer.status()).as(answer.text()).isEqualTo(200);
  }

  private static void assertRefused(Answer answer, int status, String reason) {
    assertThat(answer.text()).contains(reason);
    assertThat(answer.status()).as(answer.text()).isIn(status, WayIn.WITHIN);
  }

  private static ConditionFactory await() {
    return Awaitility.await().atMost(LIMIT).pollInterval(Duration.ofMillis(20));
  }
}
