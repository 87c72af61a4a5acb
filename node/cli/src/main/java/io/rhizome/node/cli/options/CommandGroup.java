// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that requires a subcommand. */
public abstract class CommandGroup implements Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  @Override
  public void run() {
    List<String> names =
        spec.subcommands().values().stream().map(CommandLine::getCommandName).distinct().toList();
    int last = names.size() - 1;
    throw new ParameterException(
        spec.commandLine(),
        "missing command: %s or %s"
            .formatted(String.join(", ", names.subList(0, last)), names.get(last)));
  }
}
