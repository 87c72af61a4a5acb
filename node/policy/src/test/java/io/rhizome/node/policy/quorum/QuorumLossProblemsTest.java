// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.recall.AbsenceProblems;
import io.rhizome.node.policy.PolicyStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class QuorumLossProblemsTest {
  private static final Duration LONG = Duration.ofSeconds(6);
  private static final KnownMember LAPTOP = member(1, "laptop", true);
  private static final KnownMember DESKTOP = member(2, "desktop", false);
  private static final KnownMember ATTIC = member(3, "attic", false);
  private static final KnownMember CELLAR = member(4, "cellar", true);
  private static final List<KnownMember> ALL = List.of(LAPTOP, DESKTOP, ATTIC, CELLAR);

  @Test
  void theOnlyVoterOrOneOfTwoIsAnsweredWithTheRecoveryFromThisNode() {
    assertThat(explain(LONG, DESKTOP).get(0).text())
        .contains("without the only voter, policy is frozen")
        .endsWith("start it; if it is gone for good, run `rhizome policy recover --from laptop`");
    assertThat(explain(LONG, DESKTOP, LAPTOP).get(0).text())
        .contains("without 1 of its 2 voters", "policy recover --from laptop");
  }

  @Test
  void aNodeOrSiteWithoutAVoteCanBeRemovedOnlyOncePolicyWorks() {
    Problem site = ProblemKind.SITE_ABSENT.of("shop", "shop", "out of reach", "retire");
    List<Problem> absences = List.of(AbsenceProblems.of(List.of(ATTIC)).get(0), site);

    assertThat(
            QuorumLossProblems.explain(
                absences, status(LONG, DESKTOP), () -> ALL, node -> Optional.empty(), "laptop"))
        .hasSize(2)
        .allSatisfy(problem ->
            assertThat(problem.text())
                .contains("policy is frozen", "first start the absent voters (desktop)")
                .endsWith("run `rhizome policy recover --from laptop`")
                .doesNotContain("retire"));
  }

  @Test
  void nothingChangesWhileNoVoterIsKnown() {
    assertThat(explain(LONG)).isEqualTo(AbsenceProblems.of(ALL));
  }

  @Test
  void aMinorityOfThreeIsNotToldToRecoverFromItself() {
    assertThat(explain(LONG, DESKTOP, ATTIC, LAPTOP))
        .extracting(Problem::remedy)
        .hasSize(2)
        .allSatisfy(remedy ->
            assertThat(remedy).contains("`rhizome policy status`").doesNotContain("retire"));
  }

  @Test
  void nothingChangesWhileAMajorityIsPresentOrPolicyIsConfirmed() {
    assertThat(explain(LONG, DESKTOP, LAPTOP, CELLAR)).isEqualTo(AbsenceProblems.of(ALL));
    assertThat(explain(Duration.ofSeconds(1), DESKTOP)).isEqualTo(AbsenceProblems.of(ALL));
  }

  @Test
  void anAbsentSiteKeepsItsKindAndSeverity() {
    Problem site =
        ProblemKind.SITE_ABSENT.of("home", "home", "no node of site home is in reach", "retire");

    Problem frozen =
        QuorumLossProblems.explain(
                List.of(site), status(LONG, DESKTOP), () -> ALL, node -> Optional.empty(), "laptop")
            .get(0);

    assertThat(frozen.key()).isEqualTo(site.key());
    assertThat(frozen.severity()).isEqualTo(site.severity());
    assertThat(frozen.text()).contains("policy is frozen", "policy recover --from laptop");
  }

  @Test
  void aRevokedOnlyVoterIsReportedAlthoughNoMemberIsAbsent() {
    assertThat(withoutDesktop(List.of(LAPTOP), DESKTOP))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.kind()).isEqualTo("policy-frozen");
          assertThat(problem.summary())
              .startsWith("voter desktop is revoked; without the only voter");
          assertThat(problem.remedy()).isEqualTo("run `rhizome policy recover --from laptop`");
        });
  }

  @Test
  void theAbsentVoterThatIsNeededBesideARevokedOneIsNotToBeRetired() {
    assertThat(withoutDesktop(List.of(LAPTOP, ATTIC), DESKTOP, ATTIC, LAPTOP))
        .extracting(Problem::text)
        .hasSize(2)
        .allSatisfy(text ->
            assertThat(text)
                .contains("without 2 of its 3 voters", "attic", "start ", "policy recover")
                .doesNotContain("retire"));
  }

  @Test
  void aRevokedVoterIsNoProblemBesideAMajority() {
    assertThat(withoutDesktop(List.of(LAPTOP, CELLAR), DESKTOP, CELLAR, LAPTOP)).isEmpty();
  }

  private static List<Problem> withoutDesktop(List<KnownMember> members, KnownMember... voters) {
    return QuorumLossProblems.explain(
        AbsenceProblems.of(members),
        status(LONG, voters),
        () -> members,
        node -> Optional.of("desktop").filter(name -> node.equals(DESKTOP.id())),
        "laptop");
  }

  private static List<Problem> explain(Duration age, KnownMember... voters) {
    return QuorumLossProblems.explain(
        AbsenceProblems.of(ALL),
        status(age, voters),
        () -> ALL,
        node -> Optional.empty(),
        "laptop");
  }

  private static PolicyStatus status(Duration age, KnownMember... voters) {
    List<NodeId> ids = Stream.of(voters).map(KnownMember::id).toList();
    return new PolicyStatus(PolicyStatus.Role.FOLLOWER, ids, Optional.empty(), 0, 7, age.toNanos());
  }

  private static KnownMember member(int number, String name, boolean present) {
    return new KnownMember(
        NodeId.ofPublicKey(new byte[] {(byte) number}),
        present,
        0,
        new TreeMap<>(Map.of("name", name, "site", "home")),
        List.of());
  }
}
