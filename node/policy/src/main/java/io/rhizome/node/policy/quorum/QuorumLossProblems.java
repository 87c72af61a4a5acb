// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.policy.PolicyStatus;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rewrites the problems of absent nodes while no majority of voters is left. Their usual remedy, a
 * retirement, is a change of policy, and cannot work then. Adds a problem if a missing voter is
 * revoked.
 */
public final class QuorumLossProblems {
  /** A node accepts a recovery once its policy has been overdue for 3 s. */
  private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private QuorumLossProblems() {}

  /**
   * Returns the problems that the node named {@code self} reports.
   *
   * @param revoked gives the former name of a revoked node
   */
  public static List<Problem> explain(
      List<Problem> problems,
      PolicyStatus policy,
      Supplier<List<KnownMember>> members,
      Function<NodeId, Optional<String>> revoked,
      String self) {
    if (policy.overdueNanos() < OVERDUE_NANOS
        || problems.stream().anyMatch(problem -> problem.is(ProblemKind.NODE_REVOKED))) {
      return problems;
    }
    int voters = policy.voters().size();
    List<String> expelled =
        policy.voters().stream().map(revoked).flatMap(Optional::stream).toList();
    List<KnownMember> away =
        members.get().stream()
            .filter(member -> !member.present() && policy.voters().contains(member.id()))
            .toList();
    int missing = away.size() + expelled.size();
    if (missing == 0 || voters - missing > voters / 2) {
      return problems;
    }
    String frozen =
        "without %s, policy is frozen: requests go on, but no key or node can be added"
            .formatted(
                voters == 1 ? "the only voter" : "%d of its %d voters".formatted(missing, voters));
    // With three voters, this node may be the one that is cut off, or another may have newer
    // policy.
    String wayOut =
        voters < 3
            ? "run `rhizome policy recover --from " + self + "`"
            : "`rhizome policy status` names the `policy recover` command to run";
    List<KnownMember> needed = voters - expelled.size() > voters / 2 ? away : List.of();
    Stream<Problem> rewritten =
        problems.stream()
            .map(
                problem -> isAbsence(problem) ? rewrite(problem, needed, frozen, wayOut) : problem);
    return expelled.isEmpty()
        ? rewritten.toList()
        : Stream.concat(rewritten, Stream.of(revokedVoters(expelled, needed, frozen, wayOut)))
            .toList();
  }

  /** A revoked voter is no member, so no absence names it. */
  private static Problem revokedVoters(
      List<String> expelled, List<KnownMember> needed, String frozen, String wayOut) {
    return ProblemKind.POLICY_FROZEN.of(
        "policy",
        "",
        (expelled.size() == 1 ? "voter %s is revoked; %s" : "voters %s are revoked; %s")
            .formatted(String.join(", ", expelled), frozen),
        regainMajority(needed, wayOut));
  }

  /** Takes the absent voters whose return would make a majority; none if no return would. */
  private static String regainMajority(List<KnownMember> needed, String wayOut) {
    return needed.isEmpty()
        ? wayOut
        : "start the absent voters (%s); if they are gone for good, %s"
            .formatted(
                needed.stream().map(KnownMember::name).collect(Collectors.joining(", ")), wayOut);
  }

  private static boolean isAbsence(Problem problem) {
    return problem.is(ProblemKind.NODE_ABSENT) || problem.is(ProblemKind.SITE_ABSENT);
  }

  private static boolean isAbout(Problem problem, List<KnownMember> voters) {
    return voters.stream()
        .anyMatch(voter ->
            (problem.is(ProblemKind.NODE_ABSENT) && problem.subject().equals(voter.name()))
                || (problem.is(ProblemKind.SITE_ABSENT) && problem.site().equals(voter.site())));
  }

  private static Problem rewrite(
      Problem problem, List<KnownMember> needed, String frozen, String wayOut) {
    ProblemKind kind =
        problem.is(ProblemKind.NODE_ABSENT) ? ProblemKind.NODE_ABSENT : ProblemKind.SITE_ABSENT;
    String removal =
        isAbout(problem, needed)
            ? "if it is gone for good, " + wayOut
            : (needed.isEmpty() ? "to remove it, first end the freeze: " : "to remove it, first ")
                + regainMajority(needed, wayOut);
    return kind.of(
        problem.subject(),
        problem.site(),
        problem.summary() + "; " + frozen,
        (kind == ProblemKind.NODE_ABSENT ? "start it; " : "check the site's link and power; ")
            + removal);
  }
}
