// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code rhizome plan}. */
@Command(name = "plan", description = "Choose sites for a mesh; see: rhizome plan sites --help")
final class PlanToolCommand extends ToolCommand {
  @Parameters(
      paramLabel = "COMMAND",
      arity = "0..*",
      description = "sites --demand CSV --candidates CSV (--within TIME | --budget PRICE)")
  List<String> words = List.of();

  @Override
  List<String> words() {
    return words;
  }
}
