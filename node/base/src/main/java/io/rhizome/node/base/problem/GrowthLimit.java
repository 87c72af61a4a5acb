// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import java.util.Optional;

/**
 * A limit on the size of something, which becomes a problem before it is reached.
 *
 * @param what the things that are counted, in the plural, such as "nodes"
 * @param remedy the operator's next step
 */
public record GrowthLimit(ProblemKind kind, String what, long most, String remedy) {
  private static final int WARNING_PERCENT = 80;
  private static final int CRITICAL_PERCENT = 95;

  /**
   * Returns a problem of the subject once four fifths are used. An empty subject stands for this
   * node.
   */
  public Optional<Problem> check(String subject, long used) {
    if (100 * used < WARNING_PERCENT * most) {
      return Optional.empty();
    }
    return Optional.of(
        kind.of(subject, "", "%d of at most %d %s are in use".formatted(used, most, what), remedy)
            .withSeverity(
                100 * used < CRITICAL_PERCENT * most ? Severity.WARNING : Severity.CRITICAL));
  }

  /** Checks a part of this node. The problem's subject is like "node-1 alerts". */
  public Optional<Problem> checkOwn(String part, long used) {
    return check(Problem.THIS_NODE + " " + part, used);
  }
}
