// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.plugin.PluginProcess;
import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.agent.AgentException;
import io.rhizome.simulator.routing.Selection;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A Python file with a class {@code Router} or {@code NextHopRouter}, in a process that lasts for
 * one run.
 */
final class ChildAgent implements Agent {
  /** Reads the module from the first line of input, so that nothing needs to be installed. */
  private static final String BOOTSTRAP =
      "import json, sys, types;"
          + " m = sys.modules['rhizome_sim'] = types.ModuleType('rhizome_sim');"
          + " exec(compile(json.loads(sys.stdin.readline()), '<rhizome_sim>', 'exec'), vars(m));"
          + " m._serve()";

  /** Fixes the order of Python's sets of strings, which otherwise differs between processes. */
  private static final Map<String, String> ENVIRONMENT =
      Collections.singletonMap("PYTHONHASHSEED", "0");

  private final PluginProcess process;
  private final String file;
  private final Duration timeout;
  private List<String> methods = List.of();

  private ChildAgent(PluginProcess process, String file, Duration timeout) {
    this.process = process;
    this.file = file;
    this.timeout = timeout;
  }

  static ChildAgent start(
      String python, Selection router, String className, long seed, Duration timeout) {
    String module;
    PluginProcess process;
    try {
      module = Messages.format(ModuleCommand.source());
      process = new PluginProcess(List.of(python, "-u", "-c", BOOTSTRAP), ENVIRONMENT);
    } catch (IOException e) {
      throw new AgentException(
          "%s; name a Python 3.14 or newer with --python".formatted(e.getMessage()), e);
    }
    ChildAgent agent = new ChildAgent(process, router.name(), timeout);
    ObjectNode start =
        Messages.of("start")
            .put("file", router.name())
            .put("class", className)
            .put("seed", seed)
            .putPOJO("parameters", router.parameters());
    try {
      JsonNode done = agent.ask(module + "\n" + Messages.format(start), "done", "its start");
      agent.methods = Messages.texts(done.path("methods"));
      return agent;
    } catch (RuntimeException e) {
      agent.close();
      throw e;
    }
  }

  @Override
  public boolean hasMethod(String name) {
    return methods.contains(name);
  }

  @Override
  public Ask inquire(Question request, List<Candidate> nodes, News news) {
    String message = Messages.format(Messages.question("inquire", request, nodes, news));
    return Messages.ask(ask(message, "ask", "the inquiry before decision " + request.decision()));
  }

  @Override
  public Choice choose(
      Question request, List<Candidate> nodes, @Nullable List<String> answered, News news) {
    ObjectNode message =
        Messages.question("decide", request, nodes, news).putPOJO("answered", answered);
    return Messages.choice(
        ask(Messages.format(message), "choice", "decision " + request.decision()));
  }

  @Override
  public void finish(News news) {
    var _ = ask(Messages.format(Messages.of("end", news)), "done", "the end of the run");
    try {
      process.finish();
    } catch (IOException e) {
      throw new AgentException("%s could not be ended: %s".formatted(file, e.getMessage()), e);
    }
  }

  JsonNode ask(String message, String expectedType, String moment) {
    String line;
    try {
      line = process.exchange(message, timeout);
    } catch (TimeoutException e) {
      throw new AgentException(
          "%s gave no answer within %d s at %s; look for an endless loop, or raise --python-timeout"
              .formatted(file, timeout.toSeconds(), moment),
          e);
    } catch (IOException e) {
      throw new AgentException(
          "%s %s at %s; it must stay until the run ends, and --python must be a Python 3.14 or newer"
              .formatted(file, e.getMessage(), moment),
          e);
    }
    JsonNode answer = Messages.parse(line);
    if (Messages.hasType(answer, "error")) {
      throw new AgentException(
          "%s failed at %s:%n%s".formatted(file, moment, answer.path("message").asText()));
    }
    if (!Messages.hasType(answer, expectedType)) {
      throw new AgentException(
          "%s printed '%.80s' at %s, but standard output carries its answers; print with file=sys.stderr, or set sys.stdout = sys.stderr"
              .formatted(file, line.strip(), moment));
    }
    return answer;
  }

  @Override
  public void close() {
    process.close();
  }
}
