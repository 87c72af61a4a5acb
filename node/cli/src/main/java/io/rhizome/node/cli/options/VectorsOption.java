// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import picocli.CommandLine.Option;

/** The flag of the commands that can give an embedder's name other vectors. */
public final class VectorsOption {
  @Option(
      names = "--replace-vectors",
      description =
          "Let an embedder's name give other vectors, and switch all requests at once. Search indexes must be built again.")
  public boolean replace;
}
