// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome sim list}. */
@Command(
    name = "list",
    description = "List the built-in scenarios.",
    mixinStandardHelpOptions = true)
final class ListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws IOException {
    for (String name : ScenarioFiles.NAMES) {
      spec.commandLine().getOut().printf("%-16s %s%n", name, ScenarioFiles.find(name).about());
    }
    return 0;
  }
}
