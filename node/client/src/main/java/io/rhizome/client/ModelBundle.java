// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.node.manifest.OnnxFile;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The files of a model on this machine, with the tensors that the model takes and returns.
 * Immutable.
 *
 * @param engine the engine that runs the model
 * @param files the path of each file, by its name in the manifest
 * @param inputs the inputs, in the model's order
 * @param outputs the outputs, in the model's order
 */
public record ModelBundle(
    String engine,
    SortedMap<String, Path> files,
    List<TensorSpec> inputs,
    List<TensorSpec> outputs) {
  public ModelBundle {
    files = Collections.unmodifiableSortedMap(new TreeMap<>(files));
    inputs = List.copyOf(inputs);
    outputs = List.copyOf(outputs);
  }

  /** Reads an ONNX file for its inputs, its outputs, and the files beside it that hold weights. */
  public static ModelBundle onnx(Path file) {
    OnnxFile onnx = OnnxFile.read(file);
    return onnx(file, onnx, onnx.inputs(), onnx.outputs());
  }

  /** Describes an ONNX file with these tensors in place of those that it declares. */
  public static ModelBundle onnx(Path file, List<TensorSpec> inputs, List<TensorSpec> outputs) {
    return onnx(file, OnnxFile.read(file), inputs, outputs);
  }

  private static ModelBundle onnx(
      Path file, OnnxFile onnx, List<TensorSpec> inputs, List<TensorSpec> outputs) {
    SortedMap<String, Path> files = new TreeMap<>(Map.of("model.onnx", file));
    for (String name : onnx.externalFiles()) {
      Path beside = file.resolveSibling(name);
      if (!Files.isRegularFile(beside)) {
        throw new ConfigException(
            "%s keeps its weights in '%s', which is not there: put both into one directory"
                .formatted(file, name));
      }
      files.put(name, beside);
    }
    return new ModelBundle("onnx", files, inputs, outputs);
  }

  /** Describes a TorchScript file, which declares no tensors; see {@link TensorSpec#parse}. */
  public static ModelBundle torchScript(
      Path file, List<TensorSpec> inputs, List<TensorSpec> outputs) {
    return new ModelBundle("pytorch", new TreeMap<>(Map.of("model.pt", file)), inputs, outputs);
  }

  /** Refuses a file that a link leads out of its folder. In "data/w", "data" may be that link. */
  void requireOwnFiles() throws IOException {
    for (Map.Entry<String, Path> file : files.entrySet()) {
      Path name = Path.of(file.getKey());
      Path top = file.getValue().toAbsolutePath();
      for (int i = file.getValue().endsWith(name) ? name.getNameCount() : 1; i > 1; i--) {
        top = top.resolveSibling("");
      }
      LinkedFiles.requireInside(List.of(file.getValue()), top.resolveSibling(""));
    }
  }
}
