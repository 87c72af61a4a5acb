// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.recall;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.core.members.KnownMember;
import io.rhizome.node.policy.PolicyStatus;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Rewrites the problems of absent nodes while no majority of voters is left. Their usual remedy, a
 * retirement, is a change of policy, and cannot work then.
 */
public final class FrozenPolicy {
  /** A node accepts a recovery once its policy has been overdue for 3 s. */
  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private FrozenPolicy() {}

  /** Returns the problems that the node named {@code self} reports. */
  public static List<Problem> explain(
      List<Problem> problems,
      PolicyStatus policy,
      Supplier<List<KnownMember>> members,
      String self) {
    if (policy.overdueNanos() < OVERDUE_NANOS) {
      return problems;
    }
    int voters = policy.voters().size();
    List<KnownMember> away =
        members.get().stream()
            .filter(member -> !member.present() && policy.voters().contains(member.id()))
            .toList();
    if (away.isEmpty() || voters - away.size() > voters / 2) {
      return problems;
    }
    String cause =
        voters == 1 ? "the only voter" : "%d of its %d voters".formatted(away.size(), voters);
    // With three voters, this node may be the one that is cut off, or another may have newer
    // policy.
    String wayOut =
        voters < 3
            ? "run `rhizome policy recover --from " + self + "`"
            : "`rhizome policy status` names the command that recovers policy";
    return problems.stream()
        .map(problem -> isAbsence(problem) ? rewrite(problem, away, cause, wayOut) : problem)
        .toList();
  }

  private static boolean isAbsence(Problem problem) {
    return problem.is(ProblemKind.NODE_ABSENT) || problem.is(ProblemKind.SITE_ABSENT);
  }

  private static boolean isAbout(Problem problem, List<KnownMember> voters) {
    return voters.stream()
        .anyMatch(
            voter ->
                (problem.is(ProblemKind.NODE_ABSENT) && problem.subject().equals(voter.name()))
                    || (problem.is(ProblemKind.SITE_ABSENT)
                        && problem.site().equals(voter.site())));
  }

  private static Problem rewrite(
      Problem problem, List<KnownMember> absentVoters, String cause, String wayOut) {
    ProblemKind kind =
        problem.is(ProblemKind.NODE_ABSENT) ? ProblemKind.NODE_ABSENT : ProblemKind.SITE_ABSENT;
    String condition =
        isAbout(problem, absentVoters)
            ? "if it is gone for good"
            : "to remove it, first start the absent voters (%s); if they are gone for good"
                .formatted(
                    absentVoters.stream().map(KnownMember::name).collect(Collectors.joining(", ")));
    return kind.of(
        problem.subject(),
        problem.site(),
        "%s; without %s, policy is frozen: requests go on, but no key or node can be added or removed"
            .formatted(problem.summary(), cause),
        "%s; %s, %s"
            .formatted(
                kind == ProblemKind.NODE_ABSENT ? "start it" : "check the site's link and power",
                condition,
                wayOut));
  }
}
