// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.resources.JitActivity;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/** Three nodes, and the engines that rows attach to them. Not thread-safe. */
final class EngineMesh implements MeshRow.Workload {
  static final int NODES = 3;

  /** The entry node of requests that take a hop. */
  static final int ENTRY = 3;

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final LocalMesh mesh;
  private final ChatClient client;

  private EngineMesh(LocalMesh mesh) {
    this.mesh = mesh;
    this.client = mesh.own(new ChatClient());
  }

  /** Returns a mesh whose nodes do not run, for a row that is simulated. */
  static EngineMesh stopped(Checkout checkout) throws IOException, InterruptedException {
    return new EngineMesh(LocalMesh.create(checkout, NODES));
  }

  static EngineMesh start(Checkout checkout) throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, NODES);
    return mesh.setUp(() -> {
      mesh.startAll();
      mesh.awaitMembers();
      return new EngineMesh(mesh);
    });
  }

  /** A client for all rows. */
  ChatClient client() {
    return client;
  }

  /** The port of node i for OpenAI's API. */
  int port(int i) {
    return mesh.node(i).httpPort();
  }

  /**
   * Attaches a model's only engine to node i, and returns when the entry gets its answers. A second
   * engine might get no chat while the first is free; use {@link #attachAll} for several.
   */
  void attach(int i, EngineProcess engine, String model) throws IOException, InterruptedException {
    mesh.operate(i, "engine", "add", engine.url());
    long before = engine.counters().completed();
    Awaitility.await("answers of " + model + " from the engine of node " + i)
        .atMost(LIMIT)
        .until(() -> ask(client, port(ENTRY), model) && engine.counters().completed() > before);
  }

  /** Attaches the first engine to node 1 and so on, and returns when all nodes know of all. */
  void attachAll(List<String> urls, String model) throws IOException, InterruptedException {
    for (int i = 1; i <= urls.size(); i++) {
      mesh.operate(i, "engine", "add", urls.get(i - 1));
    }
    HttpClient http = HttpClient.newHttpClient();
    for (int i = 1; i <= NODES; i++) {
      URI explain = URI.create("http://127.0.0.1:" + port(i) + "/admin/v1/explain?model=" + model);
      HttpRequest request = HttpRequest.newBuilder(explain).build();
      Awaitility.await("all holders of " + model + " at node " + i)
          .atMost(LIMIT)
          .until(() ->
              new ObjectMapper()
                      .readTree(http.send(request, BodyHandlers.ofString()).body())
                      .path("holders")
                      .size()
                  == urls.size());
    }
  }

  /** Returns when a port answers a chat for the model. */
  static void awaitAnswer(ChatClient client, int port, String model) {
    Awaitility.await("an answer of " + model + " at port " + port)
        .atMost(LIMIT)
        .until(() -> ask(client, port, model));
  }

  private static boolean ask(ChatClient client, int port, String model) {
    Chat chat = client.open(port, new ChatRequest(model, 0, 1, 1));
    return chat.ended().join().ending() == Chat.Ending.DONE;
  }

  /** Applies a Route with which the broken streams of a model end with an error. */
  void forbidContinuing(String model) throws IOException, InterruptedException {
    String route =
        "{kind: Route, name: %s, spec: {models: %s, continueStreams: false}}"
            .formatted(model, model);
    Path file = Files.writeString(mesh.directory().resolve("route.yaml"), route);
    mesh.operate(ENTRY, "apply", "-f", file.toString());
  }

  void detach(int i, EngineProcess engine) throws IOException, InterruptedException {
    detach(i, engine.url());
  }

  void detach(int i, String url) throws IOException, InterruptedException {
    mesh.operate(i, "engine", "rm", url);
  }

  long pid(int i) {
    return mesh.node(i).pid();
  }

  /** The compilers of all nodes, of engines, and of this process. */
  JitActivity compilers(EngineProcess... engines) throws IOException {
    List<Long> pids = new ArrayList<>(mesh.pids());
    for (EngineProcess engine : engines) {
      pids.add(engine.pid());
    }
    return new JitActivity(pids);
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }
}
