// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placers;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.SortedMap;

/**
 * A user's placement rule: chooses the nodes that hold a model. Rules are discovered by {@link
 * java.util.ServiceLoader}, which requires a public class with a no-argument constructor.
 *
 * <p>The planner keeps the limits of policy, whatever a rule answers. It ignores an answer with a
 * node that is no candidate, stops at the maximum, adds copies up to the minimum, and unloads a
 * copy only once those that replace it are served.
 */
public interface Placer {
  /** Returns the name by which a {@code Placement} selects the rule, such as {@code near_users}. */
  String name();

  /**
   * Returns the candidates that should hold a copy, the most important first. Must be a quick, pure
   * function: any node may plan, also for a dry run. Use no clock, threads or IO.
   */
  List<NodeId> choose(CopyOptions options);

  /**
   * Returns this rule with the parameters of a {@code Placement}.
   *
   * @throws IllegalArgumentException if a parameter is unknown or out of range
   */
  default Placer with(SortedMap<String, String> parameters) {
    if (!parameters.isEmpty()) {
      throw new IllegalArgumentException(
          "the placement rule '%s' has no parameters; remove %s"
              .formatted(name(), parameters.keySet()));
    }
    return this;
  }
}
