// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.bench.JitActivity;
import io.rhizome.it.bench.MeshRow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;

/** Three nodes, and the engines that rows attach to them. Not thread-safe. */
final class EngineMesh implements MeshRow.Mesh {
  static final int NODES = 3;

  /** The entry node of requests that take a hop. */
  static final int ENTRY = 3;

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final LocalMesh mesh;
  private final ChatClient client = new ChatClient();

  private EngineMesh(LocalMesh mesh) {
    this.mesh = mesh;
  }

  static EngineMesh start(Checkout checkout) throws IOException, InterruptedException {
    LocalMesh mesh =
        LocalMesh.create(checkout, NODES, List.of(), PortPlan.free(NODES, new Random()));
    try {
      mesh.startAll();
      mesh.awaitMembers();
      return new EngineMesh(mesh);
    } catch (Throwable e) {
      System.out.println(mesh.logTails());
      mesh.close();
      throw e;
    }
  }

  /** A client for all rows. */
  ChatClient client() {
    return client;
  }

  /** The port of node i for OpenAI's API. */
  int port(int i) {
    return mesh.node(i).httpPort();
  }

  /** Attaches an engine to node i, and returns when the entry gets answers from its model. */
  void attach(int i, EngineProcess engine, String model) throws IOException, InterruptedException {
    mesh.operate(i, "engine", "add", engine.url());
    long before = engine.counters().completed();
    Awaitility.await("answers of " + model + " from the engine of node " + i)
        .atMost(LIMIT)
        .until(() -> ask(model) && engine.counters().completed() > before);
  }

  private boolean ask(String model) {
    Chat chat = client.open(port(ENTRY), new ChatRequest(model, 0, 1, 1));
    return chat.ended().join().ending() == Chat.Ending.DONE;
  }

  void detach(int i, EngineProcess engine) throws IOException, InterruptedException {
    mesh.operate(i, "engine", "rm", engine.url());
  }

  /** The compilers of all nodes, of engines, and of this process. */
  JitActivity compilers(EngineProcess... engines) throws IOException {
    List<Long> pids = new ArrayList<>(mesh.nodes().stream().map(NodeProcess::pid).toList());
    for (EngineProcess engine : engines) {
      pids.add(engine.pid());
    }
    return new JitActivity(pids);
  }

  @Override
  public String logTails() {
    return mesh.logTails();
  }

  @Override
  public void close() {
    client.close();
    mesh.close();
  }
}
