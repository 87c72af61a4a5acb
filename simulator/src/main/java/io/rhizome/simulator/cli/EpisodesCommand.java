// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import io.rhizome.plugin.Plugins;
import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.agent.AgentException;
import io.rhizome.simulator.cli.compare.Comparison;
import io.rhizome.simulator.cli.compare.Sweep;
import io.rhizome.simulator.cli.compare.Variant;
import io.rhizome.simulator.cli.compare.Variants;
import io.rhizome.simulator.cli.python.ParentAgent;
import io.rhizome.simulator.scenario.Scenario;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome sim episodes}, which only {@code rhizome_sim.py} starts. */
@Command(
    name = "episodes",
    description =
        "Serve the runs of a Python training program. rhizome_sim.py starts this command.",
    mixinStandardHelpOptions = true)
final class EpisodesCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(paramLabel = "FILE", description = "A scenario of kind mesh or routing.")
  String file = "";

  @Option(names = "--set", paramLabel = "FIELD=VALUE", description = "Override a field.")
  List<String> settings = List.of();

  @Option(
      names = "--plugin",
      paramLabel = "JAR",
      description = "A jar with your own placement rules.")
  List<Path> plugins = List.of();

  @Override
  public Integer call() {
    ParentAgent agent = new ParentAgent(System.in, spec.commandLine().getOut());
    try {
      agent.serve(variant(agent));
      return 0;
    } catch (IOException | RuntimeException e) {
      boolean forUsers =
          e instanceof AgentException
              || e instanceof IllegalArgumentException
              || e instanceof ConfigException;
      agent.fail(forUsers ? String.valueOf(e.getMessage()) : e.toString());
      return 1;
    }
  }

  private Variant variant(Agent agent) throws IOException {
    Plugins.use(plugins);
    if (ScenarioFiles.find(file) instanceof Scenario) {
      throw new InputException(
          file + " is of kind gossip, which has no router; use a scenario of kind mesh or routing");
    }
    Comparison comparison =
        new Comparison(
            Collections.singletonMap(file, ScenarioFiles.text(file)),
            List.of(),
            List.of(),
            List.of(),
            settings.stream().map(Sweep::ofOne).toList(),
            List.of(),
            plugins,
            router -> Optional.of(seed -> agent));
    return Variants.of(comparison, null, spec.commandLine().getErr()::println).get(0);
  }
}
