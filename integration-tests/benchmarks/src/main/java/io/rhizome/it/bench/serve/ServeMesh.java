// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.ListModelsRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/** A mesh of one node, on loopback. */
final class ServeMesh implements MeshRow.Mesh {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private final LocalMesh mesh;
  private final Optional<MemoryLimit> limit;

  private ServeMesh(LocalMesh mesh, Optional<MemoryLimit> limit) {
    this.mesh = mesh;
    this.limit = limit;
  }

  /** Starts the node; within a limit of memory, if there is one, which is closed with the mesh. */
  static ServeMesh start(Checkout checkout, Optional<MemoryLimit> limit)
      throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.found(checkout, 1, List.of(), PortPlan.free(1, new Random()));
    ServeMesh started = new ServeMesh(mesh, limit);
    try {
      mesh.node(1).runWithin(limit.map(MemoryLimit::command).orElse(List.of()));
      mesh.startAll();
      mesh.node(1).runWithin(List.of()); // Commands take no memory of the node's.
      return started;
    } catch (IOException | InterruptedException | RuntimeException e) {
      started.close();
      throw e;
    }
  }

  NodeProcess node() {
    return mesh.node(1);
  }

  PublicPortClient client() {
    return mesh.client(1);
  }

  /** A directory that goes with the mesh. */
  Path directory() {
    return mesh.directory();
  }

  /** Runs {@code rhizome} as the operator against the node; it must succeed. */
  void operate(String... words) throws IOException, InterruptedException {
    mesh.operate(1, words);
  }

  /** Pushes the small model of digits, and returns a request for it. */
  ModelInferRequest pushDigits() throws IOException, InterruptedException {
    mesh.pushDigits(1);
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

  /** The only ONNX file that the node has. */
  Path modelFile() throws IOException {
    try (Stream<Path> files = Files.walk(node().directory())) {
      return files
          .filter(file -> file.toString().endsWith(".onnx"))
          .findFirst()
          .orElseThrow(() -> new IOException("the node has no ONNX file"));
    }
  }

  @Override
  public String logTails() {
    return mesh.logTails();
  }

  @Override
  public void close() {
    mesh.close();
    limit.ifPresent(MemoryLimit::close);
  }
}
