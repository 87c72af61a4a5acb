// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import io.rhizome.client.ModelBundle;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.executor.example.Example;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A model that has no version number yet.
 *
 * @param files the path of each file, by its name in the manifest
 */
public record Draft(Manifest manifest, SortedMap<String, Path> files) {
  static final String NETWORK = "model.onnx";

  /** Returns a copy that signs this example. */
  public Draft withExample(Path file) throws IOException {
    return replace(Set.of(Example.FILE), new TreeMap<>(Map.of(Example.FILE, file)));
  }

  /** Returns a copy with another ONNX file, which has the same inputs and outputs. */
  public Draft withNetwork(Path file) throws IOException {
    return replace(filesOf(network()).keySet(), filesOf(file));
  }

  /** Returns a copy with one more parameter. */
  public Draft withParameter(String name, String value) {
    SortedMap<String, String> parameters = new TreeMap<>(manifest.parameters());
    parameters.put(name, value);
    return new Draft(
        new Manifest(
            manifest.name(),
            manifest.version(),
            manifest.engine(),
            manifest.files(),
            manifest.inputs(),
            manifest.outputs(),
            parameters,
            manifest.preprocess(),
            manifest.postprocess(),
            manifest.task()),
        files);
  }

  Path network() {
    return Optional.ofNullable(files.get(NETWORK)).orElseThrow();
  }

  private static SortedMap<String, Path> filesOf(Path network) {
    return ModelBundle.onnx(network, List.of(), List.of()).files();
  }

  private Draft replace(Set<String> removed, SortedMap<String, Path> added) throws IOException {
    List<Manifest.File> described = new ArrayList<>(ModelUpload.describe(added));
    manifest.files().stream()
        .filter(file -> !removed.contains(file.name()))
        .forEach(described::add);
    SortedMap<String, Path> all = new TreeMap<>(files);
    all.keySet().removeAll(removed);
    all.putAll(added);
    return new Draft(manifest.withFiles(described), all);
  }
}
