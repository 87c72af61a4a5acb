// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;

/** The sets of Python packages that conversions need. Each is pinned in a resource. */
enum PythonPackages {
  /** The size is that on Linux, where PyTorch brings CUDA. */
  NETWORKS("PyTorch, transformers and timm", "up to 6 GB; much less with UV_TORCH_BACKEND=cpu"),
  ONNX("ONNX and ONNX Runtime", "about 200 MB"),
  TABLES("scikit-learn, XGBoost and LightGBM", "about 400 MB");

  private static final String RELEASE = "\\d{1,4}(\\.\\d{1,4}){1,2}(\\.post\\d{1,4})?";

  /**
   * scikit-learn works with NumPy 2 only since release 1.4.2. XGBoost 3.2 is the last for Python
   * 3.11.
   */
  private static final String FOR_NUMPY_1 =
      """
      numpy==1.26.4
      scipy==1.11.4
      pandas==2.1.4
      onnx==1.17.0
      xgboost-cpu==3.2.0; sys_platform != "darwin"
      xgboost==3.2.0; sys_platform == "darwin"
      """;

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
    if (!scikitLearn.matches(RELEASE)) {
      return pinned;
    }
    String own = pinned.replaceFirst("scikit-learn==\\S+", "scikit-learn==" + scikitLearn);
    return isBefore(scikitLearn, 1, 4, 2)
        ? own.replaceAll("(?m)^(numpy|scipy|onnx|pandas|xgboost(-cpu)?)==.*\n", "") + FOR_NUMPY_1
        : own;
  }

  /**
   * Returns the releases of Python for which all requirements have wheels. uv downloads one if it
   * finds none.
   */
  String pythonVersions(String scikitLearn) {
    if (this == ONNX) {
      // ONNX Runtime has no wheels for 3.15.
      return ">=3.14,<3.15";
    }
    if (isBefore(scikitLearn, 1, 3, 1)) {
      return ">=3.11,<3.12";
    }
    if (isBefore(scikitLearn, 1, 4, 2)) {
      return ">=3.11,<3.13";
    }
    if (isBefore(scikitLearn, 1, 5, 2)) {
      return ">=3.12,<3.13";
    }
    if (isBefore(scikitLearn, 1, 7, 2)) {
      return ">=3.12,<3.14";
    }
    return isBefore(scikitLearn, 1, 9, 1) ? ">=3.12,<3.15" : ">=3.14,<3.16";
  }

  private static boolean isBefore(String release, int... other) {
    return release.matches(RELEASE)
        && Arrays.compare(
                Arrays.stream(release.split("\\.(post)?")).mapToInt(Integer::parseInt).toArray(),
                other)
            < 0;
  }

  /** Reads a file of the resource folder {@code convert}. */
  static String resource(String name) throws IOException {
    try (InputStream in = PythonPackages.class.getResourceAsStream("/convert/" + name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
