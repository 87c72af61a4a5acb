// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import io.rhizome.simulator.cli.ToolCommands;
import java.io.PrintWriter;
import java.util.spi.ToolProvider;
import picocli.CommandLine.Command;

/** {@code rhizome plan}. */
@Command(
    name = "rhizome plan",
    description = "Plan a mesh before you build it.",
    mixinStandardHelpOptions = true,
    subcommands = PlanSitesCommand.class)
public final class PlanTool implements ToolProvider {
  /** Called by the service loader. */
  public PlanTool() {}

  @Override
  public String name() {
    return "plan";
  }

  @Override
  public int run(PrintWriter out, PrintWriter err, String... args) {
    return ToolCommands.execute(new PlanTool(), out, err, args);
  }
}
