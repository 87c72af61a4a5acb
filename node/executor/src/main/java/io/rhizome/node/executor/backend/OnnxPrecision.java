// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.backend.OnnxRewrite.Field;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;

/** Names the numbers in which an ONNX file has its weights. */
final class OnnxPrecision {
  private static final int TENSOR_DIMENSIONS = 1;
  private static final int TENSOR_TYPE = 2;

  /** A smaller tensor holds settings, not weights. */
  private static final long MIN_WEIGHTS = 1_024;

  /** The types of {@code onnx.proto} that are narrower than FP32. */
  private static final Map<Long, String> NARROW =
      Map.of(2L, "int8", 3L, "int8", 10L, "fp16", 16L, ModelRuntime.BF16, 21L, "int4", 22L, "int4");

  private OnnxPrecision() {}

  /** Reads a file that the runtime has parsed. Blocks. */
  static String of(Manifest manifest, Path file) {
    try (MappedFile model = MappedFile.open(file)) {
      ByteBuffer graph = OnnxRewrite.child(model.bytes(), OnnxRewrite.MODEL_GRAPH);
      for (Field field : OnnxRewrite.fields(graph)) {
        if (field.number() == OnnxRewrite.GRAPH_INITIALIZER) {
          String narrow = NARROW.get(OnnxRewrite.integers(field.content(), TENSOR_TYPE).get(0));
          long weights =
              OnnxRewrite.integers(field.content(), TENSOR_DIMENSIONS).stream()
                  .reduce(1L, (a, b) -> a * b);
          if (narrow != null && weights >= MIN_WEIGHTS) {
            return narrow;
          }
        }
      }
    } catch (IOException | RuntimeException e) {
      // The runtime reads more forms than this class, such as its own format.
      return "the file's precision";
    }
    return manifest.inputs().stream().anyMatch(input -> input.datatype() == Datatype.FP64)
        ? "fp64"
        : ModelRuntime.FP32;
  }
}
