// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.MeshConvergence;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Installation;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.stream.ChatLoads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The meshes of one row: at most one of each version. Not thread-safe. */
final class IdleMeshes implements MeshRow.Mesh {
  private final Checkout checkout;
  private final Map<Version, Installation> installations = new EnumMap<>(Version.class);
  private final List<Runnable> cleanUps = new ArrayList<>();
  private @Nullable ChatLoads chats;

  IdleMeshes(Checkout checkout) {
    this.checkout = checkout;
  }

  Checkout checkout() {
    return checkout;
  }

  /** Installs a version, which may go on to make its class archive in the background. */
  Installation unpack(Version version, int nodes) throws IOException, InterruptedException {
    Installation installation = Installation.create(checkout, version, nodes);
    installations.put(version, installation);
    return installation;
  }

  /** Installs a version and waits for its class archive. The returned mesh does not run yet. */
  LocalMesh install(Version version, int nodes) throws IOException, InterruptedException {
    Installation installation = unpack(version, nodes);
    installation.awaitClassArchive();
    return installation.mesh();
  }

  /** Starts the nodes of a mesh, and pushes the model to the first. Leaves no connection open. */
  void serveDigits(LocalMesh mesh) throws IOException, InterruptedException {
    mesh.startAll();
    List<PublicPortClient> clients =
        mesh.nodes().stream().map(NodeProcess::apiPort).map(PublicPortClient::new).toList();
    try {
      MeshConvergence.awaitMembers(clients);
    } finally {
      clients.forEach(PublicPortClient::close);
    }
    String model = checkout.digitsModel().resolveSibling("digits.onnx").toString();
    mesh.operateInOwnProcess(
        1,
        "model",
        "push",
        model,
        "--name",
        Digits.MODEL,
        "--preprocess",
        "decode(gray) resize(8,8) scale(1/240)");
  }

  /** Starts a mock engine, and attaches it to node i of the build's mesh. */
  void attachEngine(int i) throws IOException, InterruptedException {
    ChatLoads started = ChatLoads.paced();
    onClose(started::close);
    chats = started;
    of(Version.BUILD).operateInOwnProcess(i, "engine", "add", started.url());
  }

  /** Returns the loads for the attached engine. */
  ChatLoads chats() {
    return Objects.requireNonNull(chats, "no engine is attached");
  }

  Installation installation(Version version) {
    return Objects.requireNonNull(installations.get(version));
  }

  LocalMesh of(Version version) {
    return installation(version).mesh();
  }

  /** Adds a step that runs after all nodes have stopped. */
  void onClose(Runnable cleanUp) {
    cleanUps.add(cleanUp);
  }

  @Override
  public String logTails() {
    return installations.values().stream()
        .map(each -> each.mesh().logTails())
        .collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    installations.values().forEach(Installation::close);
    cleanUps.forEach(Runnable::run);
  }
}
