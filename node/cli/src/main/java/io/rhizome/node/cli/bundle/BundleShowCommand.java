// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.bundle;

import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.node.models.bundles.format.BundleReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome bundle show}: checks a file before someone travels with it. */
@Command(
    name = "show",
    description =
        "Check that a bundle's file is whole, and list what it has. Needs no node, and checks no signature.")
final class BundleShowCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "FILE", description = "The bundle.")
  Path path = Path.of("");

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException {
    try (BundleFile file = new BundleFile(path)) {
      ByteBuffer piece = ByteBuffer.wrap(file.next());
      BundleReader reader = file.begin(piece);
      do {
        var _ = reader.next(piece);
        piece = ByteBuffer.wrap(file.next());
      } while (piece.hasRemaining());
      reader.finish();
      BundleFile.describe(path, reader.head(), json, spec.commandLine().getOut());
      return 0;
    } catch (BundleException e) {
      throw BundleFile.refusal(path, e);
    }
  }
}
