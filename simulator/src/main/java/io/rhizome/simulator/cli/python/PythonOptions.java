// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.cli.compare.AgentFinder;
import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.routing.Selection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import picocli.CommandLine.Option;

/** The options of {@code rhizome sim run} for routers that are Python files. */
public final class PythonOptions implements AgentFinder {
  private static final String DEFAULT_PROGRAM = "python3";
  private static final int DEFAULT_TIMEOUT_SECONDS = 60;

  @Option(
      names = "--python",
      paramLabel = "PROGRAM",
      description = "The Python that runs a --router FILE.py; default " + DEFAULT_PROGRAM + ".")
  String program = DEFAULT_PROGRAM;

  @Option(
      names = "--python-timeout",
      paramLabel = "SECONDS",
      description =
          "The real time that a Python router gets for its start and for each decision; default "
              + DEFAULT_TIMEOUT_SECONDS
              + ".")
  int timeoutSeconds = DEFAULT_TIMEOUT_SECONDS;

  @Override
  public Optional<Agent.Source> find(String router) {
    return select("--router", "Router", router)
        .map(selection -> seed -> start(selection, "Router", seed));
  }

  @Override
  public Optional<LongFunction<NextHopSource>> findNextHops(String router) {
    return select("--next-hop", "NextHopRouter", router)
        .map(selection -> seed -> new PythonNextHops(start(selection, "NextHopRouter", seed)));
  }

  private ChildAgent start(Selection router, String className, long seed) {
    return ChildAgent.start(program, router, className, seed, Duration.ofSeconds(timeoutSeconds));
  }

  private Optional<Selection> select(String option, String className, String router) {
    if (!router.split(":", 2)[0].endsWith(".py")) {
      return Optional.empty();
    }
    Selection selection = Selection.parse(router);
    if (!Files.isRegularFile(Path.of(selection.name()))) {
      throw new IllegalArgumentException(
          "%s: there is no file '%s'; name a Python file with a class %s"
              .formatted(option, selection.name(), className));
    }
    if (timeoutSeconds < 1) {
      throw new IllegalArgumentException(
          "--python-timeout must be at least 1, not " + timeoutSeconds);
    }
    return Optional.of(selection);
  }

  @Override
  public List<String> replayArguments() {
    List<String> arguments = new ArrayList<>();
    if (!program.equals(DEFAULT_PROGRAM)) {
      arguments.addAll(List.of("--python", program));
    }
    if (timeoutSeconds != DEFAULT_TIMEOUT_SECONDS) {
      arguments.addAll(List.of("--python-timeout", String.valueOf(timeoutSeconds)));
    }
    return arguments;
  }
}
