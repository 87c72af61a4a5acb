// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import io.rhizome.simulator.cli.engine.FitCommand;
import io.rhizome.simulator.cli.engine.RecordCommand;
import io.rhizome.simulator.cli.python.ModuleCommand;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.spi.ToolProvider;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome sim}. The exit status is 0 if all checks passed, 1 on failure and 2 on a usage
 * error.
 */
@Command(
    name = "rhizome sim",
    description = "Run a mesh under virtual time.",
    mixinStandardHelpOptions = true,
    subcommands = {
      RunCommand.class,
      ListCommand.class,
      RecordCommand.class,
      FitCommand.class,
      ModuleCommand.class,
      EpisodesCommand.class
    })
public final class SimTool implements ToolProvider, Runnable {
  @Spec CommandSpec spec = CommandSpec.create();

  /** Called by the service loader. */
  public SimTool() {}

  @Override
  public String name() {
    return "sim";
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "missing command; use run, list, record, fit or python");
  }

  @Override
  public int run(PrintWriter out, PrintWriter err, String... args) {
    return ToolCommands.execute(new SimTool(), out, err, args);
  }

  /** Runs the tool without the launcher. */
  public static void main(String[] args) {
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    PrintWriter err = new PrintWriter(System.err, true, StandardCharsets.UTF_8);
    System.exit(new SimTool().run(out, err, args));
  }
}
