// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The paths in a checkout of this project.
 *
 * @param root the directory of the parent pom
 */
public record Checkout(Path root) {
  public static final boolean WINDOWS = System.getProperty("os.name").startsWith("Windows");

  /** The system property that names an installation to run in place of the built distribution. */
  public static final String INSTALLATION = "rhizome.installation";

  /**
   * Finds the checkout that contains the working directory, or throws {@link
   * IllegalStateException}.
   */
  public static Checkout find() {
    Path start = Path.of("").toAbsolutePath();
    for (Path at = start; at != null; at = at.getParent()) {
      if (Files.exists(at.resolve("integration-tests/pom.xml"))) {
        return new Checkout(at);
      }
    }
    throw new IllegalStateException("no checkout of Rhizome around " + start);
  }

  /** The launcher of the built distribution. */
  public Path launcher() {
    Path built = distribution().resolve(WINDOWS ? "bin/rhizome.cmd" : "bin/rhizome");
    if (!Files.isExecutable(built)) {
      throw new IllegalStateException(
          "no built distribution at " + built + ": run `mvn -Pproduct package` first");
    }
    return WINDOWS || System.getProperty(INSTALLATION) != null
        ? built
        : root.resolve("deploy/rhizome");
  }

  /** The directory with the jars of the built distribution. */
  public Path libraries() {
    return distribution().resolve("lib");
  }

  /** The directory of the built distribution. */
  public Path distribution() {
    return root.resolve(System.getProperty(INSTALLATION, "node/daemon/target/rhizome"));
  }

  /** Returns whether the distribution can run TorchScript models. */
  public boolean hasLibtorch() throws IOException {
    try (var jars = Files.newDirectoryStream(libraries(), "pytorch-native-*.jar")) {
      return jars.iterator().hasNext();
    }
  }

  /** The digits model, as TorchScript. */
  public Path digitsModel() {
    return root.resolve("deploy/models/digits.pt");
  }

  /** The weak model for digits, with which a cascade begins. */
  public Path smallDigitsModel() {
    return digitsModel().resolveSibling("digits-small.onnx");
  }

  /** The held-out digits with their labels and PyTorch's own logits. */
  public Path digitsTest() {
    return root.resolve("deploy/models/digits-test.json");
  }

  /** A handwritten seven, as input for {@code rhizome infer}. */
  public Path seven() {
    return root.resolve("deploy/models/seven.json");
  }

  /** The same seven as an image. */
  public Path sevenImage() {
    return root.resolve("deploy/models/seven.png");
  }

  /** The directory for benchmark results. */
  public Path results() {
    return root.resolve("integration-tests/results");
  }
}
