// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.GuardedNode.CHAT;
import static io.rhizome.it.GuardedNode.DETECTOR;
import static io.rhizome.it.GuardedNode.EMBEDDER;
import static io.rhizome.it.GuardedNode.LIMIT;
import static io.rhizome.it.GuardedNode.TENSORS;
import static io.rhizome.it.GuardedNode.authorization;
import static io.rhizome.it.WorstBodies.with;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.rhizome.it.GuardedNode.Answer;
import io.rhizome.it.GuardedNode.Reply;
import io.rhizome.it.GuardedSources.Pipeline;
import io.rhizome.it.WorstBodies.Body;
import io.rhizome.it.WorstMessages.Variant;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.AlertServiceGrpc;
import io.rhizome.v1.BundleServiceGrpc;
import io.rhizome.v1.CommandRelayServiceGrpc;
import io.rhizome.v1.ConsoleServiceGrpc;
import io.rhizome.v1.DriftServiceGrpc;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.JobStoreServiceGrpc;
import io.rhizome.v1.PairingServiceGrpc;
import io.rhizome.v1.PipelineServiceGrpc;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.ProblemServiceGrpc;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.ReportServiceGrpc;
import io.rhizome.v1.RequestServiceGrpc;
import io.rhizome.v1.RolloutServiceGrpc;
import io.rhizome.v1.StoreServiceGrpc;
import io.rhizome.v1.SubmitJobRequest;
import io.rhizome.v1.SupportServiceGrpc;
import io.rhizome.v1.UpgradeServiceGrpc;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;

/**
 * Sends every public route and gRPC method its worst bodies, with credentials and without. The node
 * has the default heap. It must live, keep answering its health check, and give a result or a clear
 * refusal. A new route or method needs a row here.
 *
 * <p>Each row gets its largest body from every caller. Its other bodies are left out only if a
 * probe shows that the node refuses that caller or that size before it parses anything.
 *
 * <p>Only a nightly build sends all these bodies. Other builds visit every row, but send a seeded
 * sample of its bodies. Each body that they send goes to all its callers.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class WorstBodyIT {
  /** The default of {@code request.maxBytes}. */
  private static final int LARGE = 16 << 20;

  /** The limit of routes and methods that carry no model's input. */
  private static final int SMALL = 256 << 10;

  /** The limit of a camera's form that does not begin with a key. */
  private static final int FORM_WITHOUT_KEY = 8 << 20;

  /** The limit of a broker's message that is read as JSON. */
  private static final int JSON_MESSAGE = 512 << 10;

  private static final int PREVIEW = 1 << 20;
  private static final int MANIFEST = 257 << 10;
  private static final int BUNDLE_PIECE = 128 << 10;
  private static final int PROPOSAL = 64 << 10;
  private static final int OPEN_QUERY = 4 << 10;

  /** Fits into the request line of HTTP/1.1. */
  private static final int LONGEST_TARGET = 3_900;

  /** A longer refusal repeats the request instead of explaining it. */
  private static final int MAX_REFUSAL_CHARS = 2_000;

  private static final long HEALTH_PERIOD_MILLIS = 50;
  private static final String SPARE = "spare";
  private static final String FINISHED_JOB = "finished";
  private static final String TENSOR =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[7]}]}";
  private static final String TEXT =
      "{\"inputs\":[{\"name\":\"%s\",\"datatype\":\"BYTES\",\"shape\":[1],\"data\":[\"a\"]}]}";
  private static final String INPUT =
      "inputs {name: 'x' datatype: 'FP32' shape: 1 contents {fp32_contents: 7}}";
  private static final Set<Status.Code> REFUSALS =
      EnumSet.of(
          Status.Code.INVALID_ARGUMENT,
          Status.Code.NOT_FOUND,
          Status.Code.ALREADY_EXISTS,
          Status.Code.FAILED_PRECONDITION,
          Status.Code.RESOURCE_EXHAUSTED,
          Status.Code.PERMISSION_DENIED,
          Status.Code.UNAUTHENTICATED);

  private final ExecutorService sender = Executors.newSingleThreadExecutor();
  private final Set<String> begunRoutes = new TreeSet<>();
  private GuardedNode node;
  private ManagedChannel connection;
  private MockEngine spareEngine;
  private OperatorKey operator;
  private String clientKey;

  /** The credentials that a route or method needs. */
  private enum Needs {
    NOTHING,
    CLIENT,
    VIEWER,
    OPERATOR
  }

  /**
   * A row for REST.
   *
   * @param route as in {@code /openapi.json}
   * @param path the path and query to call; {@code {new}} becomes a new job id
   * @param valid a body that must succeed with credentials; empty if none does
   */
  private record Route(
      String route, String path, Needs needs, int maxBytes, String valid, List<Body> bodies) {
    String method() {
      return route.split(" ", -1)[0];
    }
  }

  /**
   * A row for gRPC.
   *
   * @param valid the message to vary, in protobuf's text format
   */
  private record Method(MethodDescriptor<?, ?> method, Needs needs, int maxBytes, String valid) {}

  /** Marks a message as compressed without changing it. */
  private static final class AlreadyGzipped implements Compressor {
    @Override
    public String getMessageEncoding() {
      return "gzip";
    }

    @Override
    public OutputStream compress(OutputStream out) {
      return out;
    }
  }

  @BeforeAll
  void start() throws Exception {
    spareEngine = MockEngine.start("models=other");
    node = new GuardedNode();
    node.mesh().pushBuiltInAs(1, SPARE, "echo");
    node.mesh()
        .pushDigits(
            1,
            Checkout.find().root().resolve("deploy/models/digits.onnx"),
            Digits.MODEL,
            Digits.steps());
    CompressorRegistry compressors = CompressorRegistry.newEmptyInstance();
    compressors.register(new AlreadyGzipped());
    connection =
        NettyChannelBuilder.forAddress("127.0.0.1", node.process().apiPort())
            .usePlaintext()
            .disableRetry()
            .compressorRegistry(compressors)
            .maxInboundMessageSize(4 * LARGE)
            .build();
    operator = OperatorKey.read(node.mesh().operatorKey());
    clientKey = node.tenant("acme", "{}");
    node.runFirstJob(FINISHED_JOB, clientKey, TENSOR);
  }

  @AfterAll
  void stop() {
    sender.shutdownNow();
    connection.shutdownNow();
    node.close();
    spareEngine.close();
  }

  private List<Route> routes() throws IOException {
    List<Route> rows = new ArrayList<>();
    bodiless(
        rows,
        Needs.NOTHING,
        "GET /",
        "GET /docs",
        "GET /console/{file}",
        "GET /openapi.json",
        "GET /v2/health/live",
        "GET /v2/health/ready",
        "GET /health",
        "GET /api/version",
        "GET /admin/v1/challenge");
    bodiless(
        rows,
        Needs.CLIENT,
        "GET /v2",
        "GET /v2/models",
        "GET /v2/models/stats",
        "GET /v2/models/{model}",
        "GET /v2/models/{model}/ready",
        "GET /v2/models/{model}/config",
        "GET /v2/models/{model}/stats",
        "GET /v2/models/{model}/versions/{version}",
        "GET /v2/models/{model}/versions/{version}/ready",
        "GET /v2/models/{model}/versions/{version}/config",
        "GET /v2/models/{model}/versions/{version}/stats",
        "GET /v1/models",
        "GET /v1/models/{model}",
        "GET /v1/responses/{id}",
        "DELETE /v1/responses/{id}",
        "GET /v1/responses/{id}/input_items",
        "GET /api/tags",
        "GET /info",
        "GET /api/ps",
        "GET /v1/jobs",
        "GET /v1/jobs/{id}",
        "GET /v1/jobs/{id}/upload",
        "GET /v1/jobs/{id}/results",
        "POST /v1/jobs/{id}/cancel",
        "POST /v1/jobs/{id}/retry");
    bodiless(
        rows,
        Needs.VIEWER,
        "GET /metrics",
        "GET /admin/v1/mesh",
        "GET /admin/v1/explain",
        "GET /admin/v1/console",
        "GET /admin/v1/drift",
        "GET /admin/v1/nodes/{node}/effects",
        "GET /admin/v1/nodes/{node}/engines",
        "GET /admin/v1/nodes/{node}/removal",
        "GET /admin/v1/nodes/{node}/requests",
        "GET /admin/v1/reports",
        "GET /admin/v1/events",
        "GET /metrics/mesh",
        "GET /admin/v1/problems",
        "GET /admin/v1/alerts",
        "GET /admin/v1/jobs",
        "GET /admin/v1/placement",
        "GET /admin/v1/pairing/plan",
        "GET /admin/v1/pairing/code",
        "GET /admin/v1/policy/keys",
        "GET /admin/v1/pipelines",
        "GET /admin/v1/pipelines/{name}/frame",
        "GET /admin/v1/policy",
        "GET /admin/v1/policy/status",
        "GET /admin/v1/rollouts",
        "GET /admin/v1/upgrade",
        "GET /admin/v1/policy/history");
    rows.addAll(adminRoutes());
    rows.addAll(tensorRoutes());
    rows.addAll(languageRoutes());
    return rows;
  }

  private static void bodiless(List<Route> rows, Needs needs, String... routes) {
    for (String route : routes) {
      rows.add(new Route(route, path(route, TENSORS), needs, LARGE, "", List.of()));
    }
  }

  private static String path(String route, String model) {
    return route
        .split(" ", -1)[1]
        .replace("{model}", model)
        .replace("{version}", "1")
        .replace("{name}", "door")
        .replace("{node}", "a".repeat(52))
        .replace("{id}", FINISHED_JOB)
        .replace("{file}", "index.html")
        .replace("{path}", "rerank");
  }

  /** The routes that an operator signs parse their body first, so no credentials are needed. */
  private List<Route> adminRoutes() throws IOException {
    String own = "/admin/v1/nodes/" + node.process().key().id();
    String proposal =
        "{\"id\":\"%s\",\"mesh\":\"a\",\"basis\":1,\"changes\":[{\"kind\":\"Tenant\",\"name\":\"a\",\"body\":\"{}\"}],\"operator\":\"%s\",\"signature\":\"%s\"}"
            .formatted(
                "01".repeat(16), HexFormat.of().formatHex(operator.id().bytes()), "01".repeat(64));
    String rollout =
        "{\"model\":\"%s\",\"action\":\"start\",\"spec\":{\"duration\":\"1s\"}}".formatted(TENSORS);
    String plan = "{\"yaml\":\"kind: Tenant\\nname: a\\nspec: {}\"}";
    List<Body> named = WorstBodies.json("{\"name\":\"" + SPARE + "\"}", "/name", "/version");
    List<Body> ofOllama = WorstBodies.json("{\"model\":\"a\"}", "/model", "/source");
    List<Body> located = WorstBodies.json("{\"url\":\"a\"}", "/url");
    List<Body> parameters = WorstBodies.json("{\"ready\":true}", "/parameters");
    return List.of(
        new Route(
            "POST /admin/v1/nodes/{node}/load", own + "/load", Needs.OPERATOR, SMALL, "", named),
        new Route(
            "POST /admin/v1/nodes/{node}/unload",
            own + "/unload",
            Needs.OPERATOR,
            SMALL,
            "",
            named),
        new Route(
            "POST /admin/v1/nodes/{node}/remove",
            own + "/remove",
            Needs.OPERATOR,
            SMALL,
            "",
            named),
        client("POST /api/pull", SPARE, SMALL, "", ofOllama),
        client("POST /api/copy", SPARE, SMALL, "", ofOllama),
        client("DELETE /api/delete", SPARE, SMALL, "", ofOllama),
        new Route(
            "POST /admin/v1/nodes/{node}/pause",
            own + "/pause",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"paused\":false}", "/paused")),
        new Route(
            "POST /admin/v1/nodes/{node}/backlogs",
            own + "/backlogs",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"node_id\":\"a\"}", "/node_id")),
        new Route(
            "POST /admin/v1/nodes/{node}/discard",
            own + "/discard",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"pipeline\":\"a\"}", "/pipeline", "/sink")),
        new Route(
            "POST /admin/v1/nodes/{node}/attach",
            own + "/attach",
            Needs.OPERATOR,
            SMALL,
            "",
            located),
        new Route(
            "POST /admin/v1/nodes/{node}/detach",
            own + "/detach",
            Needs.OPERATOR,
            SMALL,
            "",
            located),
        new Route(
            "POST /admin/v1/console/sign-in",
            "/admin/v1/console/sign-in",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"id\":\"" + "01".repeat(32) + "\"}", "/id")),
        new Route(
            "POST /admin/v1/policy/proposals",
            "/admin/v1/policy/proposals",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json(proposal, "/mesh", "/changes", "/changes/0/name", "/changes/0/body")),
        new Route(
            "POST /admin/v1/pairing/codes",
            "/admin/v1/pairing/codes",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"api_key\":\"a\"}", "/api_key", "/token_secret", "/proposals")),
        new Route(
            "POST /admin/v1/pairing/withdraw",
            "/admin/v1/pairing/withdraw",
            Needs.OPERATOR,
            SMALL,
            "",
            WorstBodies.json("{\"id\":\"a\"}", "/id")),
        new Route(
            "POST /admin/v1/policy/plan",
            "/admin/v1/policy/plan",
            Needs.VIEWER,
            SMALL,
            plan,
            concat(WorstBodies.json(plan, "/yaml"), WorstBodies.yaml())),
        new Route(
            "POST /admin/v1/rollouts/plan",
            "/admin/v1/rollouts/plan",
            Needs.VIEWER,
            SMALL,
            rollout,
            WorstBodies.json(rollout, "/model", "/action", "/spec", "/spec/duration")),
        client("POST /v2/repository/index", SPARE, PROPOSAL, "{}", parameters),
        client("POST /v2/repository/models/{model}/unload", SPARE, PROPOSAL, "", parameters),
        client("POST /v2/repository/models/{model}/load", SPARE, PROPOSAL, "", parameters));
  }

  private static Route client(
      String route, String model, int maxBytes, String valid, List<Body> bodies) {
    return new Route(route, path(route, model), Needs.CLIENT, maxBytes, valid, bodies);
  }

  private static Route json(String route, String model, String valid, String... pointers) {
    return client(route, model, LARGE, valid, WorstBodies.json(valid, pointers));
  }

  /** A route whose bodies go through the scanner that the row of a chat tests in full. */
  private static Route relayed(String route, String model, String valid, String pointer) {
    List<Body> bodies =
        WorstBodies.json(valid, pointer).stream()
            .filter(body -> body.name().matches("(longest string|most objects|deepest) at .*"))
            .toList();
    return client(route, model, LARGE, valid, bodies);
  }

  private static Route job(String model, String line, List<Body> bodies) {
    return new Route(
        "POST /v1/jobs", "/v1/jobs?id={new}&model=" + model, Needs.CLIENT, LARGE, line, bodies);
  }

  private static List<Route> tensorRoutes() {
    String infer = "POST /v2/models/{model}/infer";
    String predict = "POST /v1/models/{model}:predict";
    String header = "inference-header-content-length";
    List<Body> raw =
        List.of(
            new Body("largest raw tensor", Map.of(header, "0"), byte[]::new),
            new Body("largest image", Map.of("content-type", "image/png"), byte[]::new),
            new Body("most pixels", Map.of(), size -> WorstBodies.largestImage()));
    // Zeros are the lengths of empty strings.
    String binary =
        "{\"inputs\":[{\"name\":\"text\",\"datatype\":\"BYTES\",\"shape\":[4000000],\"parameters\":{\"binary_data_size\":16000000}}]}";
    Body emptyStrings =
        Body.text(
            "most binary strings",
            Map.of(header, String.valueOf(binary.length())),
            size -> binary + "\0".repeat(16_000_000));
    Body lines =
        Body.text("most lines", Map.of(), size -> WorstBodies.repeat("", TENSOR + "\n", "", size));
    return List.of(
        json(infer, TENSORS, TENSOR, "/id", "/parameters", "/inputs", "/outputs"),
        json(
            "POST /v2/models/{model}/versions/{version}/infer",
            TENSORS,
            TENSOR,
            "/inputs/0/name",
            "/inputs/0/shape",
            "/inputs/0/data"),
        json(infer, EMBEDDER, TEXT.formatted("text"), "/inputs/0/data"),
        json(infer, CHAT, TEXT.formatted("text_input"), "/inputs/0/data", "/parameters"),
        json(predict, TENSORS, "{\"instances\":[7]}", "/instances", "/instances/0"),
        json(
            predict,
            EMBEDDER,
            "{\"instances\":[{\"b64\":\"SGk=\"}]}",
            "/instances",
            "/instances/0/b64"),
        client(infer, TENSORS, LARGE, "", raw),
        client(infer, Digits.MODEL, LARGE, "", raw),
        client(infer, EMBEDDER, LARGE, "", List.of(emptyStrings)),
        client(
            "POST /v1/vision/detection",
            DETECTOR,
            FORM_WITHOUT_KEY,
            "",
            WorstBodies.forms("", "image")),
        client(
            "POST /v1/vision/custom/{model}",
            Digits.MODEL,
            FORM_WITHOUT_KEY,
            "",
            WorstBodies.forms("", "image")),
        job(TENSORS, TENSOR, WorstBodies.json(TENSOR, "/id", "/inputs/0/data")),
        job(TENSORS, TENSOR, List.of(lines)));
  }

  private static List<Route> languageRoutes() {
    String chat =
        "{\"model\":\"chat\",\"max_tokens\":1,\"stream\":false,\"messages\":[{\"role\":\"user\",\"content\":\"Hi\"}]}";
    String prompt = "{\"model\":\"chat\",\"max_tokens\":1,\"stream\":false,\"prompt\":\"Hi\"}";
    String input = "{\"model\":\"%s\",\"input\":\"the cat\"}";
    String line = "{\"custom_id\":\"a\",\"method\":\"POST\",\"url\":\"%s\",\"body\":%s}";
    String chatLine = line.formatted("/v1/chat/completions", chat);
    String embeddingLine = line.formatted("/v1/embeddings", input.formatted(EMBEDDER));
    return List.of(
        json("POST /v1/chat/completions", CHAT, chat, "/model", "/messages", "/stream_options"),
        // The node rewrites a streamed chat, to ask for its usage.
        relayed("POST /v1/chat/completions", CHAT, chat.replace("false", "true"), "/messages"),
        relayed("POST /v1/messages", CHAT, chat, "/messages/0/content"),
        relayed("POST /v1/completions", CHAT, prompt, "/prompt"),
        json("POST /v1/embeddings", EMBEDDER, input.formatted(EMBEDDER), "/input", "/unknown"),
        json(
            "POST /embed",
            EMBEDDER,
            input.formatted(EMBEDDER).replace("input", "inputs"),
            "/inputs"),
        json(
            "POST /v2/embed",
            EMBEDDER,
            input.formatted(EMBEDDER).replace("input", "texts"),
            "/texts"),
        relayed("POST /v1/{path}", CHAT, input.formatted(CHAT), "/input"),
        new Route(
            "POST /v1/audio/transcriptions",
            "/v1/audio/transcriptions",
            Needs.CLIENT,
            LARGE,
            "",
            WorstBodies.forms(WorstBodies.part("model", CHAT), "file")),
        relayed("POST /api/chat", CHAT, chat, "/options"),
        relayed("POST /api/generate", CHAT, prompt, "/images"),
        relayed("POST /api/embed", CHAT, input.formatted(CHAT), "/unknown"),
        relayed("POST /api/embeddings", CHAT, "{\"model\":\"chat\",\"prompt\":\"Hi\"}", "/prompt"),
        relayed("POST /chat/completions", CHAT, chat, "/unknown"),
        relayed("POST /completion", CHAT, prompt, "/prompt"),
        relayed("POST /rerank", CHAT, input.formatted(CHAT), "/input"),
        relayed("POST /v1/rerank", CHAT, input.formatted(CHAT), "/input"),
        relayed("POST /v2/rerank", CHAT, input.formatted(CHAT), "/input"),
        relayed("POST /infill", CHAT, prompt, "/prompt"),
        relayed("POST /tokenize", CHAT, prompt, "/prompt"),
        relayed("POST /detokenize", CHAT, prompt, "/prompt"),
        relayed("POST /api/show", CHAT, "{\"model\":\"chat\"}", "/name"),
        job(CHAT, chatLine, WorstBodies.json(chatLine, "/custom_id", "/url", "/body/messages")),
        job(EMBEDDER, embeddingLine, WorstBodies.json(embeddingLine, "/body/input")));
  }

  private static List<Body> concat(List<Body> first, List<Body> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  @SuppressWarnings("deprecation") // The node also serves the first version of reflection.
  private List<Method> methods() {
    ServiceDescriptor inference = GRPCInferenceServiceGrpc.getServiceDescriptor();
    ServiceDescriptor admin = AdminServiceGrpc.getServiceDescriptor();
    ServiceDescriptor engines = EngineServiceGrpc.getServiceDescriptor();
    ServiceDescriptor placement = PlacementServiceGrpc.getServiceDescriptor();
    ServiceDescriptor policy = PolicyServiceGrpc.getServiceDescriptor();
    ServiceDescriptor jobs = JobServiceGrpc.getServiceDescriptor();
    String spare = "name: 'spare' version: 1";
    String url = "url: '" + spareEngine.url() + "/'";
    String prompt =
        "inputs {name: 'text_input' datatype: 'BYTES' shape: 1 contents {bytes_contents: 'a'}}";
    return Stream.of(
            rows(
                HealthGrpc.getServiceDescriptor(), Needs.NOTHING, OPEN_QUERY, "", "Check", "Watch"),
            rows(
                ServerReflectionGrpc.getServiceDescriptor(),
                Needs.NOTHING,
                OPEN_QUERY,
                "",
                "ServerReflectionInfo"),
            rows(
                io.grpc.reflection.v1alpha.ServerReflectionGrpc.getServiceDescriptor(),
                Needs.NOTHING,
                OPEN_QUERY,
                "",
                "ServerReflectionInfo"),
            rows(inference, Needs.NOTHING, OPEN_QUERY, "", "ServerLive", "ServerReady"),
            rows(inference, Needs.CLIENT, SMALL, "", "ServerMetadata", "RepositoryIndex"),
            rows(
                inference,
                Needs.CLIENT,
                SMALL,
                "name: 'echo'",
                "ModelReady",
                "ModelMetadata",
                "ModelConfig",
                "ModelStatistics"),
            rows(
                inference,
                Needs.CLIENT,
                SMALL,
                "model_name: 'spare'",
                "RepositoryModelUnload",
                "RepositoryModelLoad"),
            rows(
                inference,
                Needs.CLIENT,
                LARGE,
                "model_name: 'echo' " + INPUT,
                "ModelInfer",
                "ModelStreamInfer"),
            rows(inference, Needs.CLIENT, LARGE, "model_name: 'chat' " + prompt, "ModelInfer"),
            rows(admin, Needs.NOTHING, OPEN_QUERY, "", "Challenge"),
            rows(
                admin, Needs.VIEWER, SMALL, "", "Status", "ListNodes", "GetOverview", "ListModels"),
            rows(admin, Needs.VIEWER, SMALL, "model: 'echo'", "Explain"),
            rows(admin, Needs.VIEWER, SMALL, "action: 'pause'", "PreviewAction"),
            rows(admin, Needs.VIEWER, SMALL, spare, "ShowModel"),
            rows(admin, Needs.OPERATOR, MANIFEST, "", "PushModel"),
            rows(admin, Needs.OPERATOR, SMALL, "", "PauseNode", "CollectGarbage"),
            rows(
                SupportServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "ReadLog",
                "RunChecks",
                "Restart"),
            rows(
                UpgradeServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "PushRelease"),
            rows(UpgradeServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "GetUpgrade"),
            rows(placement, Needs.OPERATOR, SMALL, spare, "PinModel"),
            rows(
                BundleServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "site: 'here' models {name: 'spare'} signer: '" + "a".repeat(32) + "'",
                "WriteBundle"),
            rows(
                BundleServiceGrpc.getServiceDescriptor(),
                Needs.NOTHING,
                BUNDLE_PIECE,
                "",
                "ImportBundle"),
            rows(
                StoreServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "ListSignatures",
                "ReplaceSignatures"),
            rows(
                StoreServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                spare,
                "FetchModel"),
            rows(
                admin,
                Needs.OPERATOR,
                SMALL,
                spare,
                "LoadModel",
                "VerifyModels",
                "UnloadModel",
                "RemoveModel"),
            rows(
                CommandRelayServiceGrpc.getServiceDescriptor(),
                Needs.VIEWER,
                OPEN_QUERY,
                "call {method: 'rhizome.v1.AdminService/Status'}",
                "RelayCommand"),
            rows(engines, Needs.VIEWER, SMALL, "", "ListEngines"),
            rows(engines, Needs.OPERATOR, SMALL, url, "AttachEngine", "DetachEngine"),
            rows(
                engines,
                Needs.OPERATOR,
                SMALL,
                "",
                "PreferEngines",
                "UseEngineModel",
                "RenameEngineModel"),
            rows(PairingServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "GetCode"),
            rows(
                PairingServiceGrpc.getServiceDescriptor(), Needs.OPERATOR, SMALL, "", "CreateCode"),
            rows(placement, Needs.VIEWER, SMALL, "", "GetPlacement"),
            rows(placement, Needs.OPERATOR, PREVIEW, "", "PreviewPlacement"),
            rows(placement, Needs.OPERATOR, SMALL, "", "DrainNode"),
            rows(
                RolloutServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "ListRollouts"),
            rows(
                ReportServiceGrpc.getServiceDescriptor(),
                Needs.VIEWER,
                SMALL,
                "",
                "GetReports",
                "ListEvents"),
            rows(
                PipelineServiceGrpc.getServiceDescriptor(),
                Needs.VIEWER,
                SMALL,
                "",
                "ListPipelines"),
            rows(
                PipelineServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "TailPipeline",
                "ListBacklogs",
                "HandOver",
                "DiscardBacklogs"),
            rows(
                ProblemServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "ListProblems"),
            rows(
                RequestServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "ListRequests"),
            rows(
                RequestServiceGrpc.getServiceDescriptor(), Needs.OPERATOR, 8 << 20, "", "RunBench"),
            rows(DriftServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "ListDrift"),
            rows(
                DriftServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                1 << 20,
                "",
                "SetReference"),
            rows(AlertServiceGrpc.getServiceDescriptor(), Needs.VIEWER, SMALL, "", "ListAlerts"),
            rows(
                AlertServiceGrpc.getServiceDescriptor(), Needs.OPERATOR, SMALL, "", "TestReceiver"),
            rows(
                ConsoleServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "OfferSignIn"),
            rows(policy, Needs.NOTHING, PROPOSAL, "", "Propose"),
            rows(policy, Needs.VIEWER, SMALL, "", "GetPolicy", "PolicyStatus"),
            rows(policy, Needs.OPERATOR, SMALL, "", "Recover"),
            rows(
                EntryServiceGrpc.getServiceDescriptor(),
                Needs.CLIENT,
                SMALL,
                "wants_list: true",
                "ListEntries"),
            rows(
                JobStoreServiceGrpc.getServiceDescriptor(),
                Needs.OPERATOR,
                SMALL,
                "",
                "GetStoredJobs"),
            rows(jobs, Needs.CLIENT, SMALL, "", "ListJobs"),
            rows(
                jobs,
                Needs.CLIENT,
                SMALL,
                "id: 'finished'",
                "GetUpload",
                "GetJob",
                "WatchJob",
                "ReadResults",
                "CancelJob",
                "RetryJob"),
            rows(jobs, Needs.CLIENT, LARGE, "item {" + INPUT + "}", "SubmitJob"))
        .flatMap(List::stream)
        .toList();
  }

  private static List<Method> rows(
      ServiceDescriptor service, Needs needs, int maxBytes, String valid, String... names) {
    List<Method> rows = new ArrayList<>();
    for (String name : names) {
      service.getMethods().stream()
          .filter(method -> name.equals(method.getBareMethodName()))
          .forEach(method -> rows.add(new Method(method, needs, maxBytes, valid)));
    }
    return rows;
  }

  @Test
  void everyRouteAndMethodHasARow() throws Exception {
    assertThat(new TreeSet<>(routes().stream().map(Route::route).toList()))
        .isEqualTo(node.routes());
    assertThat(
            new TreeSet<>(methods().stream().map(row -> row.method().getFullMethodName()).toList()))
        .isEqualTo(node.methods());
  }

  /** Threat model: whoever knows an operator's id cannot "have a larger first message read". */
  @Test
  void aPushIsLimitedToAManifestUntilItsSignatureIsChecked() throws Exception {
    var push = AdminServiceGrpc.getPushModelMethod();
    byte[] chunk =
        PushModelRequest.newBuilder()
            .setChunk(ByteString.copyFrom(new byte[MANIFEST]))
            .build()
            .toByteArray();
    Map<CallOptions, byte[]> messages =
        Map.of(
            CallOptions.DEFAULT,
            chunk,
            CallOptions.DEFAULT.withCompression("gzip"),
            WorstBodies.bomb("gzip"));
    messages.forEach((options, message) -> {
      var wrongProof = operator.proof(node.mesh().client(1), push, new byte[0], LIMIT);
      Channel channel = ClientInterceptors.intercept(connection, wrongProof);
      Status status = GuardedNode.call(channel, push, options, List.of(message)).status();
      assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(status.getDescription()).contains("the first message", MANIFEST + " bytes");
    });
  }

  @Test
  void refusedMessagesAreNotLoggedAsErrors() throws Exception {
    Reply reply =
        GuardedNode.call(
            connection,
            HealthGrpc.getCheckMethod(),
            CallOptions.DEFAULT.withCompression("gzip"),
            List.of(WorstBodies.bomb("gzip")));
    requireHealthy();

    assertThat(reply.status().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(Files.readAllLines(node.process().log()))
        .noneMatch(line -> line.contains("ERROR SerializingExecutor"));
  }

  /** The row of a pipeline with a source, whose bodies are a broker's messages. */
  @Test
  void aSourceSurvivesItsWorstMessages() throws Exception {
    List<String> faults = new ArrayList<>();
    Pipeline images = Pipeline.of("images", Digits.MODEL, "concurrency: 32");
    Pipeline numbers =
        Pipeline.of("numbers", TENSORS).reading(GuardedSources.LOGIN + ", protocol: 3.1.1");
    byte[] seven = Files.readAllBytes(Checkout.find().sevenImage());
    String reading = "{\"x\":[7]}";
    try (GuardedSources sources = new GuardedSources(node, List.of(images, numbers))) {
      for (String pipeline : List.of("images", "numbers")) {
        watch(
            "message of half the heap",
            faults,
            () -> {
              String error = sources.sendCopies(pipeline, new byte[8 * LARGE], 1).get(0).toString();
              return error.contains(8 * LARGE + " bytes") && error.contains("request.maxBytes")
                  ? ""
                  : error;
            });
      }
      for (Body body : WorstBodies.json(reading, "/x")) {
        byte[] payload = body.bytes().apply(JSON_MESSAGE);
        watch(body.name(), faults, () -> judge(sources.sendCopies("numbers", payload, 1)));
      }
      watch(
          "most pixels",
          faults,
          () -> judge(sources.sendCopies("images", WorstBodies.largestImage(), 1)));
      watch("largest", faults, () -> judge(sources.sendCopies("numbers", new byte[LARGE], 1)));
      byte[] padded = Arrays.copyOf(seven, LARGE - SMALL);
      watch(
          "backlog beyond the heap", faults, () -> judge(sources.sendCopies("images", padded, 17)));

      assertThat(faults).isEmpty();
      assertThat(sources.sendCopies("images", seven, 1).get(0).at("/findings/0/label").asText())
          .isEqualTo("7");
      assertThat(sources.sendCopies("numbers", reading.getBytes(UTF_8), 1).get(0).has("error"))
          .isFalse();
    }
  }

  /** Returns what is wrong with the results of messages; empty if nothing is. */
  private static String judge(List<JsonNode> results) {
    return results.stream()
        .filter(result -> result.has("error"))
        .map(result -> judgeRefusal(true, "an error", result.path("error").asText()))
        .collect(Collectors.joining());
  }

  /**
   * Threat model: a caller of a port that needs keys cannot "do anything else without an API key or
   * client certificate".
   */
  @TestFactory
  Stream<DynamicTest> everyRouteSurvivesItsWorstBodies() throws IOException {
    return routes().stream()
        .map(row -> dynamicTest(row.method() + " " + row.path(), () -> check(row)));
  }

  /**
   * Threat model: a caller of a port that needs keys cannot "do anything else without an API key or
   * client certificate".
   */
  @TestFactory
  Stream<DynamicTest> everyMethodSurvivesItsWorstMessages() {
    return methods().stream()
        .map(row -> dynamicTest(row.method().getFullMethodName(), () -> check(row)));
  }

  /** Returns a row's limit, and the largest size unless the node is known to refuse that. */
  private static Set<Integer> sizes(int maxBytes, boolean refusesLarger) {
    return new TreeSet<>(List.of(maxBytes, refusesLarger ? maxBytes : LARGE));
  }

  private String key(Needs needs) {
    return switch (needs) {
      case CLIENT -> clientKey;
      case VIEWER -> node.viewerKey();
      case NOTHING, OPERATOR -> "";
    };
  }

  private void check(Route row) throws Exception {
    List<String> faults = new ArrayList<>();
    Set<String> keys = new TreeSet<>(List.of("", key(row.needs())));
    if (begunRoutes.add(row.route())) {
      for (Body body : WorstBodies.any()) {
        sendEach(row, body, sizes(row.maxBytes(), false), keys, faults);
      }
    }
    if (!row.bodies().isEmpty()) {
      sendEach(row, row.bodies().get(0), sizes(row.maxBytes(), false), keys, faults);
      String key = key(row.needs());
      boolean refusesLarger = row.maxBytes() < LARGE && probe(row, key, row.maxBytes() + 1) == 413;
      boolean refusesStrangers = probe(row, "", 1) == 401;
      for (Body body : row.bodies().subList(1, row.bodies().size())) {
        // A form may carry its own key.
        boolean unread = refusesStrangers && !body.headers().equals(WorstBodies.FORM);
        sendEach(
            row, body, sizes(row.maxBytes(), refusesLarger), unread ? Set.of(key) : keys, faults);
      }
    }
    String longest = "1".repeat(LONGEST_TARGET);
    String template = row.route().split(" ", -1)[1];
    String query = (row.path().contains("?") ? "&" : "?") + "a=1&".repeat(LONGEST_TARGET / 5);
    for (String path :
        List.of(
            template.replaceFirst("\\{\\w+}", longest).replaceAll("[{}]", ""),
            row.path() + query)) {
      for (String key : keys) {
        watch("longest path or query", faults, () -> send(row, path, key, Map.of(), new byte[0]));
      }
    }
    assertThat(faults).isEmpty();
    if (!row.valid().isEmpty()) {
      Answer answer =
          node.send(
              row.method(),
              row.path().replace("{new}", node.newJobId()),
              with(WorstBodies.JSON, authorization(key(row.needs()))),
              row.valid().getBytes(UTF_8));
      assertThat(answer.status()).as("the valid body: %s", answer.text()).isEqualTo(200);
    }
  }

  /** Returns the status for a body of zeros, which no parser accepts. */
  private int probe(Route row, String key, int size) throws Exception {
    String path = row.path().replace("{new}", node.newJobId());
    return node.send(row.method(), path, with(WorstBodies.JSON, authorization(key)), new byte[size])
        .status();
  }

  private void sendEach(
      Route row, Body body, Set<Integer> sizes, Set<String> keys, List<String> faults)
      throws Exception {
    for (int size : sizes) {
      if (!Nightly.orSampled(row.route() + " " + body.name() + " " + size)) {
        continue;
      }
      byte[] bytes = body.bytes().apply(size);
      for (String key : keys) {
        String name =
            "%s, %d bytes, %s key".formatted(body.name(), bytes.length, key.isEmpty() ? "no" : "a");
        watch(name, faults, () -> send(row, row.path(), key, body.headers(), bytes));
      }
    }
  }

  /** Returns what is wrong with the response; empty if nothing is. */
  private String send(Route row, String path, String key, Map<String, String> headers, byte[] body)
      throws Exception {
    String job = node.newJobId();
    Answer answer =
        node.send(
            row.method(), path.replace("{new}", job), with(headers, authorization(key)), body);
    if (answer.status() != 200) {
      return judgeRefusal(answer.status() / 100 == 4, answer.status(), answer.text());
    }
    if (path.contains("{new}")) {
      finish(job);
    }
    return key.isEmpty() && row.needs() != Needs.NOTHING ? "served without a key" : "";
  }

  /** Lets a job run an item, because that parses the item again, and reads the result. */
  private void finish(String job) throws Exception {
    node.awaitProgress(job, clientKey);
    node.send("POST", "/v1/jobs/" + job + "/cancel", authorization(clientKey), new byte[0]);
    assertThat(node.get("/v1/jobs/" + job + "/results", clientKey).status()).isEqualTo(200);
  }

  private static String judgeRefusal(boolean blamesRequest, Object status, String text) {
    return blamesRequest && !text.isBlank() && text.length() <= MAX_REFUSAL_CHARS
        ? ""
        : "%s with %d characters: %.200s".formatted(status, text.length(), text);
  }

  private void check(Method row) throws Exception {
    Message.Builder valid =
        ((Message)
                ((MethodDescriptor.PrototypeMarshaller<?>) row.method().getRequestMarshaller())
                    .getMessagePrototype())
            .toBuilder();
    TextFormat.merge(row.valid(), valid);
    List<String> faults = new ArrayList<>();
    List<Variant> variants = WorstMessages.of(valid.build());
    Set<Needs> everyone = EnumSet.of(Needs.NOTHING, row.needs());
    CallOptions plain = CallOptions.DEFAULT;
    callEach(row, variants.get(0), plain, sizes(row.maxBytes(), false), everyone, faults);
    boolean refusesLarger =
        row.maxBytes() < LARGE
            && probe(row, row.needs(), row.maxBytes() + 1) == Status.Code.RESOURCE_EXHAUSTED;
    boolean refusesStrangers = probe(row, Needs.NOTHING, 1) == Status.Code.UNAUTHENTICATED;
    Set<Needs> callers = refusesStrangers ? Set.of(row.needs()) : everyone;
    for (Variant variant : variants.subList(1, variants.size())) {
      callEach(row, variant, plain, sizes(row.maxBytes(), refusesLarger), callers, faults);
    }
    Variant bomb = new Variant("gzip bomb", size -> ByteString.copyFrom(WorstBodies.bomb("gzip")));
    callEach(row, bomb, plain.withCompression("gzip"), Set.of(LARGE), everyone, faults);
    assertThat(faults).isEmpty();
  }

  /** Returns the status for a message of zeros, which no parser accepts. */
  private Status.Code probe(Method row, Needs shown, int size) {
    return call(row, shown, CallOptions.DEFAULT, new byte[size]).status().getCode();
  }

  private void callEach(
      Method row,
      Variant variant,
      CallOptions options,
      Set<Integer> sizes,
      Set<Needs> callers,
      List<String> faults)
      throws Exception {
    for (int size : sizes) {
      if (!Nightly.orSampled(
          row.method().getFullMethodName() + " " + variant.name() + " " + size)) {
        continue;
      }
      byte[] message = variant.bytes().apply(size).toByteArray();
      for (Needs shown : callers) {
        String name = "%s, %d bytes, as %s".formatted(variant.name(), message.length, shown);
        watch(name, faults, () -> judge(row, shown, call(row, shown, options, message)));
      }
    }
  }

  private Reply call(Method row, Needs shown, CallOptions options, byte[] message) {
    Channel channel = GuardedNode.channel(connection, authorization(key(shown)));
    if (shown == Needs.OPERATOR) {
      channel =
          ClientInterceptors.intercept(
              channel, operator.proof(node.mesh().client(1), row.method(), message, LIMIT));
    }
    boolean withSpec = submitsJob(row) && options.getCompressor() == null;
    return GuardedNode.call(
        channel, row.method(), options, withSpec ? List.of(jobSpec(), message) : List.of(message));
  }

  private static boolean submitsJob(Method row) {
    return row.method().equals(JobServiceGrpc.getSubmitJobMethod());
  }

  /** Returns what is wrong with the response; empty if nothing is. */
  private String judge(Method row, Needs shown, Reply reply) throws Exception {
    Status status = reply.status();
    if (!status.isOk()) {
      return judgeRefusal(
          REFUSALS.contains(status.getCode()),
          status.getCode(),
          String.valueOf(status.getDescription()));
    }
    if (submitsJob(row)) {
      finish(JobInfo.parseFrom(reply.message()).getId());
    }
    return shown == row.needs() ? "" : "served without a key";
  }

  private byte[] jobSpec() {
    return SubmitJobRequest.newBuilder()
        .setSpec(JobSpec.newBuilder().setId(node.newJobId()).setModel(TENSORS))
        .build()
        .toByteArray();
  }

  /**
   * Runs a request while it checks the node's health, and records its fault, if any. Restarts a
   * dead node, so that one run reports all faults.
   */
  private void watch(String name, List<String> faults, Callable<String> request) throws Exception {
    Future<String> sent = sender.submit(request);
    String fault;
    try {
      fault = awaitWhileHealthy(sent);
      requireHealthy();
    } catch (Exception e) {
      sent.cancel(true);
      fault = "%.300s".formatted(e);
      if (!isHealthy()) {
        fault = "the node stopped answering: " + fault;
        System.err.println(name + ": " + node.process().logTail());
        node.restart();
        connection.enterIdle();
      }
    }
    if (!fault.isEmpty()) {
      faults.add(name + ": " + fault);
    }
  }

  private String awaitWhileHealthy(Future<String> sent) throws Exception {
    while (true) {
      try {
        return sent.get(HEALTH_PERIOD_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        requireHealthy();
      }
    }
  }

  private void requireHealthy() throws IOException, InterruptedException {
    if (!isHealthy()) {
      throw new IOException("the health check failed");
    }
  }

  private boolean isHealthy() throws InterruptedException {
    try {
      return node.get("/v2/health/ready", "").status() == 200;
    } catch (IOException e) {
      return false;
    }
  }
}
