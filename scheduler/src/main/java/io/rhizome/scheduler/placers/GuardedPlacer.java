// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placers;

import io.rhizome.gossip.NodeId;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** A placement rule whose faults do not reach the planner. */
public final class GuardedPlacer {
  /** Leaves the copies where they are. It stands in for a rule that this node cannot use. */
  public static final GuardedPlacer KEEP = new GuardedPlacer(CopyOptions::holders, fault -> {});

  private final Function<CopyOptions, List<NodeId>> rule;
  private final Consumer<String> onAnswer;

  /**
   * Guards a rule.
   *
   * @param onAnswer is told the fault of each answer; an empty text if it had none
   */
  public GuardedPlacer(Function<CopyOptions, List<NodeId>> rule, Consumer<String> onAnswer) {
    this.rule = rule;
    this.onAnswer = onAnswer;
  }

  /**
   * Returns distinct candidates. If the rule fails or names another node, these are the holders.
   */
  public List<NodeId> choose(CopyOptions options) {
    List<NodeId> chosen;
    try {
      chosen = List.copyOf(new LinkedHashSet<>(rule.apply(options)));
    } catch (Exception | LinkageError | AssertionError | StackOverflowError e) {
      StackTraceElement[] stack = e.getStackTrace();
      onAnswer.accept("threw " + e + (stack.length == 0 ? "" : " at " + stack[0]));
      return options.holders();
    }
    Set<NodeId> forbidden = new LinkedHashSet<>(chosen);
    options.candidates().forEach(candidate -> forbidden.remove(candidate.id()));
    if (!forbidden.isEmpty()) {
      onAnswer.accept(
          "chose node %s, which is no candidate"
              .formatted(forbidden.iterator().next().shortName()));
      return options.holders();
    }
    onAnswer.accept("");
    return chosen;
  }
}
