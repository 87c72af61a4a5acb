// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import io.rhizome.store.Digest;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * An ONNX model with the input {@code x} and the output {@code y = factor * x}, both INT64 vectors.
 * No two models of a storm have the same factor, so an answer shows which one gave it.
 */
public record LinearModel(String name, long factor, int paddingBytes) {
  /** Returns the content of the model's file. */
  public byte[] bytes() {
    return LinearOnnx.encode(factor, paddingBytes);
  }

  /** Runs {@code rhizome model push} through a node, and waits for its end. */
  public Program push(Stage stage, MeshNode via, String... options) throws IOException {
    Path file = Files.write(file(stage), bytes());
    List<String> words = new ArrayList<>(List.of("model", "push", file.toString(), "--name", name));
    words.addAll(List.of(options));
    return stage.mesh().operate(via, words.toArray(String[]::new));
  }

  /** Pins the model at one node, and lets placement make no other copy. */
  public void pushAsOnlyCopy(Stage stage, MeshNode node) throws IOException {
    String placement =
        "{kind: Placement, name: %1$s, spec: {model: %1$s, nodes: 'name = \"%2$s\"'}}";
    stage.mesh().apply(node, placement.formatted(name, node.name())).orThrow();
    push(stage, node).orThrow();
  }

  /** Whether a node's store has the whole, undamaged file. */
  public boolean isStoredAt(MeshNode node) {
    Path blob = inStore(node, "blobs");
    try {
      return Files.exists(blob) && Arrays.equals(Files.readAllBytes(blob), bytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether a node's store has the file, or a part of it. */
  boolean hasArrivedAt(MeshNode node) {
    return Files.exists(inStore(node, "blobs")) || inStore(node, "incoming").toFile().length() > 0;
  }

  private Path inStore(MeshNode node, String directory) {
    return node.directory()
        .resolve(Path.of("models", directory, Digest.sha256(bytes()).toString()));
  }

  /** Whether a push has begun in this storm. */
  public boolean wasPushed(Stage stage) {
    return Files.exists(file(stage));
  }

  private Path file(Stage stage) {
    return stage.world().directory().resolve(name + "-times-" + factor + ".onnx");
  }
}
