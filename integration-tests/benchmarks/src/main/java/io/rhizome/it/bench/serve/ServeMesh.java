// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.resources.ControlGroup;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.ListModelsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A mesh of one node, on loopback. */
final class ServeMesh implements MeshRow.Workload {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private final LocalMesh mesh;
  private final LoadClient load;
  private boolean hasDigits;

  private ServeMesh(LocalMesh mesh, Optional<ControlGroup> limit)
      throws IOException, InterruptedException {
    this.mesh = mesh;
    limit.ifPresent(mesh::own);
    load =
        mesh.own(
            new LoadClient(mesh.node(1).apiPort(), Runtime.getRuntime().availableProcessors()));
    mesh.node(1).runWithin(limit.map(ControlGroup::command).orElse(List.of()));
    mesh.startAll();
    mesh.node(1).runWithin(List.of()); // Commands take no memory of the node's.
  }

  /** Starts the node. The mesh takes ownership of the optional memory limit. */
  static ServeMesh start(Checkout checkout, Optional<ControlGroup> limit)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, 1);
    return mesh.setUp(() -> new ServeMesh(mesh, limit));
  }

  NodeProcess node() {
    return mesh.node(1);
  }

  /** The load generator. Rows share it, as new connections make the JIT compile again. */
  LoadClient load() {
    return load;
  }

  PublicPortClient client() {
    return mesh.client(1);
  }

  /** Returns a temporary directory that is deleted with the mesh. */
  Path directory() {
    return mesh.directory();
  }

  /** Runs {@code rhizome} as the operator against the node; it must succeed. */
  void operate(String... words) throws IOException, InterruptedException {
    mesh.operate(1, words);
  }

  /** Returns a request for the ONNX model of digits, which the first call pushes. */
  ModelInferRequest digitsRequest() throws IOException, InterruptedException {
    if (!hasDigits) {
      Path file = Checkout.find().root().resolve("deploy/models/digits.onnx");
      operate("model", "push", file.toString(), "--name", "digits");
      hasDigits = true;
    }
    return Digits.read(Checkout.find().digitsTest()).rawRequest(0);
  }

  /** The number of models that the node has in memory. */
  int loadedModels() {
    return (int)
        client()
            .admin(CALL_LIMIT)
            .listModels(ListModelsRequest.getDefaultInstance())
            .getModelsList()
            .stream()
            .filter(model -> model.getReadyOnCount() > 0)
            .count();
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }
}
