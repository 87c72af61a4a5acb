// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.MetadataUtils;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.node.protocol.RawMessages;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;

/**
 * One node with the default heap that requires keys, and a model for every way into it. The node
 * itself lists its routes and methods, so that a test can compare them with its table.
 */
final class GuardedNode implements AutoCloseable {
  /** Echoes x, FP32[-1]. */
  static final String TENSORS = "echo";

  /** Echoes its image, so it detects nothing in the image {@code []}. */
  static final String DETECTOR = "detection";

  /** A YOLO file that finds a person in each bright image. It serves Frigate. */
  static final String FINDER = "finder";

  /** Embeds texts within the node. */
  static final String EMBEDDER = "embedding";

  /** The model of the attached engine. */
  static final String CHAT = "chat";

  static final Duration LIMIT = Duration.ofSeconds(60);
  static final ObjectMapper JSON = new ObjectMapper();

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      RawMessages.MODEL_INFER.getRequestMarshaller();

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final AtomicInteger jobs = new AtomicInteger();
  private final List<String> arguments = new ArrayList<>();
  private final MockEngine engine;
  private final LocalMesh mesh;
  private final int frigatePort = PortPlan.freeTcpPort();
  private String viewerKey = "";

  /** The HTTP status and the body of a response. */
  record Answer(int status, String text) {
    JsonNode json() {
      try {
        return JSON.readTree(text);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /**
   * The status and the first response message of a gRPC call; the message is empty if none came.
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  record Reply(Status status, byte[] message) {}

  /** Starts the engine and the node. The settings have the form {@code key=value}. */
  GuardedNode(String... settings) throws IOException, InterruptedException {
    engine =
        MockEngine.start(
            "models=" + CHAT, "stepMillis=0", "contextTokens=1000000000", "prefillPerSecond=1e12");
    mesh = LocalMesh.create(Checkout.find(), 1, "here");
    mesh.useQuickJit();
    arguments.addAll(List.of("--set", "engines=" + engine.url()));
    arguments.addAll(List.of("--set", "api.allowModelControl=true"));
    arguments.addAll(
        List.of("--set", "frigate.port=" + frigatePort, "--set", "frigate.model=" + FINDER));
    for (String setting : settings) {
      arguments.addAll(List.of("--set", setting));
    }
    process().start(arguments.toArray(String[]::new));
    mesh.awaitReady();
    pushModels();
    mesh.awaitHolders(CHAT, 1);
    apply("kind: Mesh\nname: mesh\nspec: {clients: keys}\n");
    viewerKey = mesh.operate(1, "key", "create", "screen", "--role", "viewer").out().strip();
  }

  /** Pushes the next version of each model that the node runs itself. */
  void pushModels() throws IOException, InterruptedException {
    mesh.pushBuiltIn(1, TENSORS);
    String tensors = "--input image:BYTES[-1] --output detections:BYTES[-1]";
    mesh.operate(1, ("model push --engine echo --name " + DETECTOR + " " + tensors).split(" "));
    Path folder =
        Checkout.find().root().resolve("node/executor/src/test/resources/tasks/embedding");
    mesh.operate(1, "model", "push", folder.toString(), "--name", EMBEDDER);
    Path yolo = Checkout.find().root().resolve("node/executor/src/test/resources/models/yolo.onnx");
    mesh.operate(1, "model", "push", yolo.toString(), "--name", FINDER);
  }

  /** Kills the node and starts it again. */
  void restart() throws IOException, InterruptedException {
    process().kill();
    process().start(arguments.toArray(String[]::new));
    mesh.awaitReady();
  }

  LocalMesh mesh() {
    return mesh;
  }

  NodeProcess process() {
    return mesh.node(1);
  }

  MockEngine engine() {
    return engine;
  }

  /** Gives the node the key for Frigate's requests, or none, and returns its ZeroMQ endpoint. */
  String frigateEndpoint(String key) throws IOException {
    setSecret("frigate-key", key);
    return "tcp://127.0.0.1:" + frigatePort;
  }

  /** Gives the node a secret; an empty text removes it. */
  void setSecret(String name, String text) throws IOException {
    Path secret = Files.createDirectories(process().directory().resolve("secrets")).resolve(name);
    Files.deleteIfExists(secret);
    if (!text.isEmpty()) {
      Files.setPosixFilePermissions(
          Files.writeString(secret, text), PosixFilePermissions.fromString("rw-------"));
    }
  }

  String viewerKey() {
    return viewerKey;
  }

  /** Applies policy documents. */
  void apply(String yaml) throws IOException {
    Path file = Files.writeString(mesh.directory().resolve("policy.yaml"), yaml);
    Awaitility.await("a founded mesh")
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> mesh.operate(1, "apply", "-f", file.toString()) != null);
  }

  /** Declares a tenant, and returns a client's key that the node accepts. */
  String tenant(String name, String spec) throws IOException, InterruptedException {
    apply("kind: Tenant\nname: %s\nspec: %s\n".formatted(name, spec));
    String key = mesh.operate(1, "key", "create", name, "--tenant", name).out().strip();
    Awaitility.await().atMost(LIMIT).until(() -> get("/v2", key).status() == 200);
    return key;
  }

  /** Deletes a key, and waits until the node refuses new calls with it. */
  void deleteKey(String key) throws IOException, InterruptedException {
    mesh.operate(1, "key", "delete", key.split("\\.", -1)[1]);
    Awaitility.await().atMost(LIMIT).until(() -> get("/v2", key).status() != 200);
  }

  /** Runs a job of one item. The first job opens the store, which takes long on a busy machine. */
  void runFirstJob(String id, String key, String item) {
    String path = "/v1/jobs?model=" + TENSORS + "&id=" + id;
    byte[] body = item.getBytes(StandardCharsets.UTF_8);
    Awaitility.await("the store of jobs to open")
        .atMost(LIMIT.multipliedBy(3))
        .ignoreExceptions()
        .until(
            () -> send("POST", path, authorization(key), body), answer -> answer.status() == 200);
    awaitProgress(id, key);
  }

  String newJobId() {
    return "job-" + jobs.incrementAndGet();
  }

  /** Waits until a job has a result or a reason to wait, and returns its state. */
  JsonNode awaitProgress(String id, String key) {
    return Awaitility.await("progress of " + id)
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(20))
        .until(
            () -> get("/v1/jobs/" + id, key).json(),
            job ->
                job.path("done").asInt() + job.path("failed").asInt() > 0
                    || !job.path("waiting").isEmpty());
  }

  /** Returns the header that carries a key; none for an empty key. */
  static Map<String, String> authorization(String key) {
    return key.isEmpty() ? Map.of() : Map.of("authorization", "Bearer " + key);
  }

  Answer get(String path, String key) throws IOException, InterruptedException {
    return send("GET", path, authorization(key), new byte[0]);
  }

  Answer send(String method, String path, Map<String, String> headers, byte[] body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + process().httpPort() + path))
            .timeout(LIMIT)
            .method(method, BodyPublishers.ofByteArray(body));
    headers.forEach(request::header);
    HttpResponse<String> response =
        http.send(request.build(), BodyHandlers.ofString(StandardCharsets.UTF_8));
    return new Answer(response.statusCode(), response.body());
  }

  /** Returns a channel that adds the headers to each call. */
  Channel channel(Map<String, String> headers) {
    return channel(mesh.client(1).channel(), headers);
  }

  static Channel channel(Channel connection, Map<String, String> headers) {
    Metadata metadata = new Metadata();
    headers.forEach((name, value) ->
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    return ClientInterceptors.intercept(
        connection, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  /** Sends encoded messages, and returns at the first response or at the end of the call. */
  static Reply call(
      Channel channel, MethodDescriptor<?, ?> method, CallOptions options, List<byte[]> messages) {
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(BYTES, BYTES).build(),
            options.withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS));
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] message) {
            reply.complete(new Reply(Status.OK, message));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            reply.complete(new Reply(status, new byte[0]));
          }
        },
        new Metadata());
    call.request(2);
    messages.forEach(call::sendMessage);
    call.halfClose();
    Reply first = reply.join();
    call.cancel("the first response is enough", null);
    return first;
  }

  /** Lists the routes of {@code /openapi.json}, such as {@code GET /v2/models/{model}}. */
  SortedSet<String> routes() throws IOException, InterruptedException {
    SortedSet<String> routes = new TreeSet<>();
    for (var path : get("/openapi.json", "").json().path("paths").properties()) {
      path.getValue()
          .fieldNames()
          .forEachRemaining(
              method -> routes.add(method.toUpperCase(Locale.ROOT) + " " + path.getKey()));
    }
    return routes;
  }

  /** Lists the full names of the public gRPC methods, as reflection reports them. */
  SortedSet<String> methods() throws IOException {
    SortedSet<String> methods = new TreeSet<>();
    for (ServiceResponse service :
        reflect(ServerReflectionRequest.newBuilder().setListServices(""))
            .getListServicesResponse()
            .getServiceList()) {
      FileDescriptorProto file =
          FileDescriptorProto.parseFrom(
              reflect(
                      ServerReflectionRequest.newBuilder()
                          .setFileContainingSymbol(service.getName()))
                  .getFileDescriptorResponse()
                  .getFileDescriptorProto(0));
      file.getServiceList().stream()
          .filter(
              declared -> service.getName().equals(file.getPackage() + "." + declared.getName()))
          .flatMap(declared -> declared.getMethodList().stream())
          .forEach(method -> methods.add(service.getName() + "/" + method.getName()));
    }
    return methods;
  }

  private ServerReflectionResponse reflect(ServerReflectionRequest.Builder request)
      throws IOException {
    return ServerReflectionResponse.parseFrom(
        call(
                channel(Map.of()),
                ServerReflectionGrpc.getServerReflectionInfoMethod(),
                CallOptions.DEFAULT,
                List.of(request.build().toByteArray()))
            .message());
  }

  @Override
  public void close() {
    mesh.close();
    engine.close();
  }
}
