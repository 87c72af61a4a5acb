// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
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
      description = "The target node: a name, id or id prefix (default: --node).")
  @Nullable String on;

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
      List<NodeInfo> known = entry.nodes();
      return node.connectTo(choose(known, on));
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

  /** Returns the nodes of that name. See also {@link UserMesh#founderId}. */
  static List<NodeInfo> named(List<NodeInfo> known, String text) {
    List<NodeInfo> named = known.stream().filter(info -> name(info).equals(text)).toList();
    if (!named.isEmpty() || !text.equals(UserMesh.NODE)) {
      return named;
    }
    String founder = UserMesh.ofThisUser().founderId().orElse("");
    return known.stream().filter(info -> info.getNodeId().equals(founder)).toList();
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
