// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Selects the target nodes: those given by {@code --on}, or else {@code --node}. */
public final class NodesChoice {
  private static final int MAX_CONCURRENCY = 16;

  public @Mixin NodeOption node = new NodeOption();

  @Option(
      names = "--on",
      paramLabel = "NODE[,NODE]",
      description =
          "The target nodes: names, ids, id prefixes, or a label such as site=berlin "
              + "(default: --node).")
  @Nullable String on;

  /** An operation on one node. */
  public interface Action {
    /**
     * Runs the operation and returns the exit status.
     *
     * @param prefix the prefix for printed lines; names the node if there are several
     */
    int run(NodeClient client, String prefix) throws Exception;
  }

  /**
   * Runs the action on all targets concurrently. One failure does not stop the others.
   *
   * @param err receives each node's error if there are several targets
   * @return the exit status
   */
  public int onEach(PrintWriter err, Action action) throws Exception {
    if (on == null) {
      try (NodeClient client = node.connect()) {
        return action.run(client, "");
      }
    }
    List<NodeInfo> chosen;
    try (NodeClient asked = node.connect()) {
      chosen = choose(asked.nodes(), on);
    }
    if (chosen.size() == 1) {
      try (NodeClient client = node.connectTo(chosen.get(0))) {
        return action.run(client, "");
      }
    }
    return onEach(chosen, err, action);
  }

  /**
   * Runs the action concurrently on all nodes that are up, and names the absent ones that matter.
   *
   * @param matters tells whether an absent node has something that the action would change
   * @throws ConfigException if {@code --on} is given too
   */
  public int everywhere(PrintWriter err, Predicate<NodeInfo> matters, Action action)
      throws Exception {
    if (on != null) {
      throw new ConfigException("--everywhere means all nodes; leave it out, or --on " + on);
    }
    List<NodeInfo> known;
    try (NodeClient asked = node.connect()) {
      known = asked.nodes();
    }
    known.stream()
        .filter(info -> !NodeChoice.isUp(info) && matters.test(info))
        .forEach(info ->
            err.println(
                "warning: "
                    + NodeChoice.name(info)
                    + " is away; repeat the command when it is back"));
    return onEach(known.stream().filter(NodeChoice::isUp).toList(), err, action);
  }

  private int onEach(List<NodeInfo> chosen, PrintWriter err, Action action) throws Exception {
    List<Callable<Integer>> calls = new ArrayList<>();
    for (NodeInfo info : chosen) {
      calls.add(() -> run(info, err, action));
    }
    ExecutorService threads = Executors.newFixedThreadPool(Math.min(calls.size(), MAX_CONCURRENCY));
    try {
      int status = 0;
      for (Future<Integer> each : threads.invokeAll(calls)) {
        status = Math.max(status, each.get());
      }
      return status;
    } finally {
      threads.shutdownNow();
    }
  }

  private int run(NodeInfo info, PrintWriter err, Action action) {
    String name = NodeChoice.name(info);
    try (NodeClient client = node.connectTo(info)) {
      return action.run(client, name + ": ");
    } catch (Exception e) {
      err.println("rhizome: " + name + ": " + ErrorText.of(e));
      return ExitStatus.FAILED;
    }
  }

  /**
   * Resolves a selector to distinct nodes. Throws {@link ConfigException} if a part matches none.
   */
  static List<NodeInfo> choose(List<NodeInfo> known, String text) {
    if (known.stream().anyMatch(info -> NodeChoice.name(info).equals(text))) {
      return List.of(NodeChoice.choose(known, text));
    }
    SortedMap<String, NodeInfo> chosen = new TreeMap<>();
    for (String part : text.split(",", -1)) {
      int equals = part.indexOf('=');
      List<NodeInfo> found =
          equals < 0
              ? List.of(NodeChoice.choose(known, part))
              : labelled(known, part.substring(0, equals), part.substring(equals + 1));
      found.forEach(info -> chosen.put(info.getNodeId(), info));
    }
    return List.copyOf(chosen.values());
  }

  private static List<NodeInfo> labelled(List<NodeInfo> known, String label, String value) {
    List<NodeInfo> found =
        known.stream()
            .filter(info -> info.getLabelsOrDefault(label, "").equals(value))
            .filter(NodeChoice::isUp)
            .toList();
    if (found.isEmpty()) {
      List<String> values =
          known.stream()
              .map(info -> info.getLabelsOrDefault(label, ""))
              .filter(each -> !each.isEmpty())
              .distinct()
              .sorted()
              .toList();
      throw new ConfigException(
          "no node that is up has the label %s=%s; %s"
              .formatted(
                  label,
                  value,
                  values.isEmpty()
                      ? "no node has a label '" + label + "'"
                      : "values of '" + label + "': " + String.join(", ", values)));
    }
    return found;
  }
}
