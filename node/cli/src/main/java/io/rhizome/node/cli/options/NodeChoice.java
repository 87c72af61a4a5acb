// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Selects the target node: the one given by {@code --on}, or else {@code --node}. */
public final class NodeChoice {
  private static final int SHORT_LENGTH = 8;
  private static final List<String> UP = List.of("ALIVE", "SUSPECT");

  public @Mixin NodeOption node = new NodeOption();

  @Option(
      names = "--on",
      paramLabel = "NODE",
      description =
          "The target node: a name, id or id prefix, or a label such as site=berlin for its nodes in turn (default: --node).")
  @Nullable String on;

  private boolean anyWillDo;

  /** Tells that {@code --on} selects several nodes, so that the command is to run once for each. */
  public static final class SeveralNodesException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;
    private final String selector;
    private final transient List<NodeInfo> nodes;

    private SeveralNodesException(String selector, List<NodeInfo> nodes) {
      super(
          "--on %s selects several nodes; name one of %s"
              .formatted(
                  selector,
                  nodes.stream().map(NodeChoice::name).collect(Collectors.joining(", "))));
      this.selector = selector;
      this.nodes = nodes;
    }

    public List<NodeInfo> nodes() {
      return nodes;
    }

    /** Returns a command's arguments with one node in place of the selector. */
    public String[] argumentsFor(NodeInfo node, List<String> given) {
      String[] words = given.toArray(String[]::new);
      for (int i = 1; i < words.length; i++) {
        if (words[i].equals("--on=" + selector)) {
          words[i] = "--on=" + node.getNodeId();
        } else if (words[i - 1].equals("--on")) {
          words[i] = node.getNodeId();
        }
      }
      return words;
    }
  }

  /**
   * Returns the choice of a command that all nodes of a site answer alike, and that so runs once.
   */
  public static NodeChoice ofAny() {
    NodeChoice choice = new NodeChoice();
    choice.anyWillDo = true;
    return choice;
  }

  /** True if {@code --on} was given. */
  public boolean isNamed() {
    return on != null;
  }

  /** Connects to the target node. The caller closes the client. */
  public NodeClient connect() {
    if (on == null) {
      return node.connect();
    }
    try (NodeClient entry = node.connect()) {
      List<NodeInfo> chosen =
          NodesChoice.choose(entry.nodes(), on).stream()
              .sorted(Comparator.comparing(NodeChoice::name))
              .toList();
      if (chosen.size() > 1 && !anyWillDo) {
        throw new SeveralNodesException(on, chosen);
      }
      // A command that connects again, as to follow a log, stays with its node.
      on = chosen.get(0).getNodeId();
      return node.connectTo(chosen.get(0));
    }
  }

  /**
   * Resolves a name or id prefix. Throws {@link ConfigException} unless exactly one node matches.
   */
  public static NodeInfo choose(List<NodeInfo> known, String text) {
    List<NodeInfo> named = named(known, text);
    List<NodeInfo> found =
        named.isEmpty()
            ? known.stream().filter(info -> info.getNodeId().startsWith(text)).toList()
            : named;
    if (found.size() == 1) {
      return found.get(0);
    }
    if (found.isEmpty()
        && known.stream().anyMatch(info -> text.equals(info.getLabelsMap().get("site")))) {
      throw new ConfigException(
          "no node '%s' is known here, but a site is; --on site=%<s selects its nodes"
              .formatted(text));
    }
    String choices =
        (found.isEmpty() ? known : found)
            .stream()
                .map(info -> name(info) + " (" + shortId(info.getNodeId()) + ")")
                .sorted()
                .collect(Collectors.joining(", "));
    throw new ConfigException(
        (found.isEmpty() ? "no node '" : "more than one node '")
            + text
            + (found.isEmpty() ? "' is known here; known: " : "': ")
            + choices);
  }

  /** Returns the nodes of that name. */
  static List<NodeInfo> named(List<NodeInfo> known, String text) {
    return known.stream().filter(info -> name(info).equals(text)).toList();
  }

  public static String name(NodeInfo info) {
    return info.getLabelsOrDefault("name", shortId(info.getNodeId()));
  }

  /** Returns whether the node is alive or suspected. */
  public static boolean isUp(NodeInfo info) {
    return UP.contains(info.getStatus());
  }

  public static String shortId(String id) {
    return id.substring(0, Math.min(SHORT_LENGTH, id.length()));
  }
}
