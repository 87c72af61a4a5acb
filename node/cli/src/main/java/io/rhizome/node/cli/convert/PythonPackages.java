// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.convert;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Objects;

/** The sets of Python packages that conversions need. Each is pinned in a resource. */
enum PythonPackages {
  /** The size is that on Linux, where PyTorch brings CUDA. */
  NETWORKS("PyTorch, transformers and timm", "up to 6 GB; much less with UV_TORCH_BACKEND=cpu"),
  ONNX("ONNX and ONNX Runtime", "about 200 MB"),
  TABLES("scikit-learn, XGBoost and LightGBM", "about 400 MB");

  final String description;
  final String size;

  PythonPackages(String description, String size) {
    this.description = description;
    this.size = size;
  }

  String id() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the list of requirements.
   *
   * @param scikitLearn the release that a pickle needs; empty for the pinned one
   */
  String requirements(String scikitLearn) throws IOException {
    String pinned = resource(id() + ".txt");
    return scikitLearn.matches("\\d+(\\.\\d+){1,2}(\\.post\\d+)?")
        ? pinned.replaceFirst("scikit-learn==\\S+", "scikit-learn==" + scikitLearn)
        : pinned;
  }

  /** Reads a file of the resource folder {@code convert}. */
  static String resource(String name) throws IOException {
    try (InputStream in = PythonPackages.class.getResourceAsStream("/convert/" + name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
