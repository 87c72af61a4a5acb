// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * A converted model that is not yet checked.
 *
 * @param folder holds {@code model.onnx} and the files of its task
 * @param cases files of examples with the original's answers
 * @param library the original's library and its version
 * @param columns the names of the columns, if the model takes them as one matrix
 */
public record Conversion(Path folder, List<Path> cases, String library, List<String> columns) {
  private static final String SAMPLE_PREFIX = "sample-";

  /** Returns the faster graph of a network, if it has one. */
  public Optional<Path> fused() {
    return Optional.of(folder.resolveSibling("fused").resolve(Draft.NETWORK)).filter(Files::exists);
  }

  /** Returns the name of the user's sample, if a case is one. */
  static Optional<String> sampleOf(Path file) {
    return Optional.of(String.valueOf(file.getFileName()))
        .filter(name -> name.startsWith(SAMPLE_PREFIX))
        .map(name -> name.substring(SAMPLE_PREFIX.length(), name.lastIndexOf('.')));
  }
}
