// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.origins.SignedFleet.keyOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.WitnessedEnrollment;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.sites.SiteSpecs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What ship-1 takes from voters and peers, and what it refuses. */
@Tag("slow")
final class FarEnrollmentsTest {
  private SignedFleet fleet;
  private SignedMesh mesh;
  private Identity self;
  private MeshVerifier verifier;
  private PolicyImage held;
  private PolicyEnrolledMembers enrolled;
  private FarEnrollments enrollments;

  @BeforeEach
  void foundAFleet(@TempDir Path dir) throws IOException {
    fleet = new SignedFleet(dir);
    mesh = fleet.mesh;
    self = fleet.ship(1);
    verifier = fleet.verifierOf(self);
    held = fleet.excerptFor(self);
    enrolled = new PolicyEnrolledMembers(Enrollments.of(held.snapshot()));
    enrollments = enrollmentsOf(self, () -> held);
  }

  private FarEnrollments enrollmentsOf(Identity node, Supplier<PolicyImage> policy) {
    return new FarEnrollments(
        node,
        enrolled,
        policy,
        verifier,
        id -> enrolled.labels(id).getOrDefault("site", "").startsWith("ship-"),
        id -> false);
  }

  private List<WitnessedEnrollment> witness(Identity witness, PolicyImage policy, Identity node) {
    return List.of(enrollmentsOf(witness, () -> policy).witness(node.nodeId()).orElseThrow());
  }

  private List<WitnessedEnrollment> witnessed(Identity node) {
    return witness(fleet.office, mesh.store.image(), node);
  }

  private void follow() throws PolicyException {
    PolicyImage next = withoutHistory(fleet.excerptFor(self));
    verifier.checkReceived(held, next);
    held = next;
    enrolled.adopt(next.snapshot());
  }

  private static PolicyImage withoutHistory(PolicyImage image) {
    return image.select(key -> true);
  }

  @Test
  void anExcerptHasTheCoreAndItsOwnSiteAndFindsTheSameLeaves() {
    assertThat(held.snapshot().list("Node"))
        .containsOnlyKeys(keyOf(mesh.first), keyOf(mesh.second), keyOf(fleet.office), keyOf(self));
    assertThat(SiteSpecs.of(held.snapshot()).isLeaf("ship-1")).isTrue();
  }

  @Test
  void aLearnedNodeCountsUntilItIsRevokedAndIsNotLearnedAgain() throws PolicyException {
    Identity far = fleet.ship(5);
    List<WitnessedEnrollment> shown = witnessed(far);

    assertThat(enrollments.learn(shown)).isTrue();
    assertThat(enrolled.labels(far.nodeId())).containsEntry("site", "ship-5");
    assertThat(SiteSpecs.of(enrolled.current().addFarNodesTo(held.snapshot())).isLeaf("ship-5"))
        .isTrue();

    mesh.revoke(mesh.operator, EnrollmentKind.NODE, far);
    follow();

    assertThat(enrolled.isNode(far.nodeId())).isFalse();
    assertThat(enrollments.learn(shown)).isFalse();
    assertThat(enrollments.passOn(any -> true)).isEmpty();
    assertThat(enrollments.addTo(held)).isEqualTo(held);
  }

  @Test
  void aLeafIsNoWitnessEvenIfItIsKnown() throws PolicyException {
    Identity mate = fleet.join("mate", "ship-1");
    follow();
    enrollments.learn(witnessed(fleet.ship(2)));

    for (Identity witness : List.of(mate, fleet.ship(2), fleet.ship(3))) {
      assertThat(enrollments.learn(witness(witness, mesh.store.image(), fleet.ship(3)))).isFalse();
    }
    assertThat(enrollments.learn(List.of(WitnessedEnrollment.getDefaultInstance()))).isFalse();
    assertThat(enrolled.isNode(fleet.ship(3).nodeId())).isFalse();
  }

  @Test
  void learnsNoNodeOfItsOwnSiteOrOfTheCore() {
    for (String site : List.of("ship-1", "hq")) {
      assertThat(enrollments.learn(witnessed(fleet.join("at-" + site, site)))).isFalse();
    }
    assertThat(enrollments.learn(witnessed(fleet.join("new", "ship-9")))).isTrue();
  }

  @Test
  void anEnrollmentEndsWhenAnOperatorRevokesItsWitness() {
    enrollments.learn(witnessed(fleet.ship(2)));

    enrollments.refuseSuccessorsOf(keyOf(fleet.office)::equals);
    enrollments.dropOutdated();

    assertThat(enrolled.isNode(fleet.ship(2).nodeId())).isFalse();
  }

  @Test
  void aCallerIntroducesOnlyItselfAndARepeatChangesNothing() {
    List<Enrollments> changes = new ArrayList<>();
    enrolled.onChange(changes::add);
    WitnessedEnrollment shown = witnessed(fleet.ship(2)).get(0);

    enrollments.learnCaller(fleet.ship(3).nodeId(), shown);

    assertThat(enrollments.keptNodes()).isEmpty();

    enrollments.learnCaller(fleet.ship(2).nodeId(), shown);
    enrollments.learn(List.of(shown));

    assertThat(enrollments.keptNodes()).containsOnly(fleet.ship(2).nodeId());
    assertThat(changes).hasSize(1);
  }

  @Test
  void takesTheWholePolicyOfABundleAfterAFarNodeHasReplacedItsKey() throws PolicyException {
    mesh.commit(mesh.succession(fleet.ship(2), mesh.identity("successor")));
    follow();

    verifier.inEpoch(0).checkReceived(held, mesh.put(new ResourceKey("ApiKey", "k"), "{}"));
  }

  @Test
  void takesAnExcerptAfterItHasMissedTheJoinsThatMadeAFleet() throws PolicyException {
    List<ResourceKey> missed = List.of(keyOf(fleet.ship(4)), keyOf(fleet.ship(5)));
    held = mesh.store.image().select(key -> !missed.contains(key));

    follow();

    assertThat(held.snapshot().resources()).doesNotContainKey(keyOf(fleet.ship(2)));
  }

  @Test
  void noExcerptMayLackTheNodesOwnCertificate() throws PolicyException {
    ResourceKey own = NodeCertificate.key(self.nodeId());
    mesh.put(NodeCertificate.key(fleet.office.nodeId()), "{}");
    held = mesh.put(own, "{}");
    follow();

    assertThatThrownBy(() -> verifier.checkReceived(held, held.select(key -> !key.equals(own))))
        .hasMessageContaining("it is missing");
  }

  @Test
  void aWitnessCannotChangeAnEnrollment() {
    Identity far = fleet.ship(2);
    PolicyImage whole = mesh.store.image();
    Resource real = mesh.resource(keyOf(far));
    Resource moved =
        new Resource(
            real.key(), real.version(), SignedFleet.bodyOf("ship-2", far, "hq"), real.author(), 0);
    PolicyImage altered =
        new PolicyImage(whole.snapshot().with(real.key(), moved), List.of(), whole.origins());

    assertThat(enrollments.learn(witness(fleet.office, altered, far))).isFalse();
  }

  private void rename(Identity node, String name, String site) {
    mesh.put(keyOf(node), SignedFleet.bodyOf(name, node, site));
  }

  @Test
  void anEnrollmentThatAnOperatorHasChangedIsInNoOtherExcerptAndCannotGoBack()
      throws PolicyException {
    Identity far = fleet.ship(2);
    List<WitnessedEnrollment> earlier = witnessed(far);
    enrollments.learn(earlier);
    enrollments.learn(witnessed(fleet.ship(3)));
    rename(far, "renamed", "ship-2");
    follow();

    assertThat(held.snapshot().resources()).doesNotContainKey(keyOf(far));
    assertThat(enrollments.findSuperseded()).containsOnly(far.nodeId());

    enrollments.dropOutdated();

    assertThat(enrollments.learn(earlier)).isFalse();
    assertThat(enrollments.keptNodes()).containsOnly(fleet.ship(3).nodeId());

    enrollments.learn(witnessed(far));
    enrollments.learn(earlier);

    assertThat(enrolled.name(far.nodeId())).contains("renamed");
  }

  @Test
  void anEarlierEnrollmentStaysRefusedAfterManyLaterChangesAndItsNodeFetchesANewOne()
      throws PolicyException {
    List<WitnessedEnrollment> earlier = witnessed(fleet.ship(2));
    enrollments.learn(witnessed(self));
    rename(fleet.ship(2), "renamed", "ship-2");
    for (int i = 0; i < 16; i++) {
      rename(fleet.join("new-" + i, "ship-9"), "renamed-" + i, "ship-9");
    }
    follow();

    assertThat(enrollments.learn(earlier)).isFalse();
    assertThat(enrollments.needsOwn()).isTrue();
    assertThat(enrollments.own()).isPresent();

    enrollments.learn(witnessed(self));

    assertThat(enrollments.needsOwn()).isFalse();
    assertThat(enrollments.learn(witnessed(fleet.ship(2)))).isTrue();
  }

  @Test
  void anEnrollmentThatWasWrittenBesideAKeyIsNotShown() throws PolicyException {
    Identity far = fleet.ship(2);
    mesh.commit(
        mesh.byOperator(
            Change.put(new ResourceKey("ApiKey", "k"), "{}", Change.ANY),
            Change.put(keyOf(far), SignedFleet.bodyOf("renamed", far, "ship-2"), Change.ANY)));
    follow();

    assertThat(enrollmentsOf(fleet.office, mesh.store::image).witness(far.nodeId())).isEmpty();
    assertThat(enrolled.name(far.nodeId())).contains("renamed");
  }

  @Test
  void noOperatorMovesANodeToAnotherSite() {
    assertThatThrownBy(() -> rename(fleet.office, "office", "ship-2"))
        .hasMessageContaining("is at site 'hq', and cannot move to 'ship-2'");
  }

  @Test
  void aVoterCanDropOnlyTheEnrollmentsOfOtherLeaves() throws PolicyException {
    Identity mate = fleet.join("mate", "ship-1");
    held = mesh.store.image();
    follow();

    for (Identity needed : List.of(self, mate, fleet.office, mesh.second)) {
      assertThatThrownBy(
              () -> verifier.checkReceived(held, held.select(key -> !key.equals(keyOf(needed)))))
          .hasMessageContaining("it is missing");
    }
    verifier.checkReceived(held, withoutHistory(mesh.store.image()));
  }

  @Test
  void aRevokedOperatorCannotAddANodeToTheOwnSiteOfAnExcerpt() throws PolicyException {
    Identity stolen = mesh.identity("stolen");
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "stolen", stolen)));
    Origin grant = mesh.store.image().origins().get(EnrollmentKind.OPERATOR.key(stolen.nodeId()));
    mesh.revoke(mesh.operator, EnrollmentKind.OPERATOR, stolen);
    follow();
    Identity thief = mesh.identity("thief");
    Change enrollment =
        Change.put(keyOf(thief), SignedFleet.bodyOf("thief", thief, "ship-1"), Change.ABSENT);
    Origin origin = new Origin(mesh.sign(stolen, Proof.By.OPERATOR, List.of(enrollment)), grant);
    PolicyMachine forged = new PolicyMachine(held);
    forged.replay(
        new PolicyRecord(
            forged.version() + 1,
            origin.proposal().id(),
            "token:t",
            0,
            List.of(enrollment),
            origin));

    assertThatThrownBy(() -> verifier.checkReceived(held, forged.image()))
        .hasMessageContaining("which was revoked");
  }

  @Test
  void aFarNodeThatReplacesItsKeyIsKnownByTheNewOneUnlessAnOperatorRevokesTheOld()
      throws PolicyException {
    Identity successor = mesh.identity("successor");
    enrollments.learn(witnessed(fleet.ship(2)));
    mesh.commit(mesh.succession(fleet.ship(2), successor));
    follow();

    assertThat(enrolled.current().mayBeFarNode(successor.nodeId())).isTrue();
    enrollments.learn(witnessed(successor));

    assertThat(enrolled.isNode(successor.nodeId())).isTrue();
    assertThat(enrolled.isNode(fleet.ship(2).nodeId())).isFalse();

    enrollments.refuseSuccessorsOf(keyOf(fleet.ship(2))::equals);
    enrollments.dropOutdated();

    assertThat(enrolled.isNode(successor.nodeId())).isFalse();
  }

  @Test
  void noEnrollmentThatRestsOnTheFoundingIsShownBecauseThatHasTheMeshKey() {
    Identity successor = mesh.identity("successor");
    mesh.commit(mesh.succession(mesh.second, successor));
    FarEnrollments office = enrollmentsOf(fleet.office, mesh.store::image);

    assertThat(office.witness(mesh.first.nodeId())).isEmpty();
    assertThat(office.witness(successor.nodeId())).isEmpty();
  }

  @Test
  void aListHasAllNodesUntilItIsDroppedAndARecoveryKeepsThem() throws PolicyException {
    enrollments.addPage(enrollmentsOf(fleet.office, mesh.store::image).pageAfter(0));

    assertThat(enrolled.current().nodes()).hasSize(8);
    assertThat(enrollments.passOn(any -> true)).isEmpty();
    PolicyImage recovered =
        new EpochStatement(mesh.id, 1, self.nodeId(), mesh.operator.nodeId(), Bytes.EMPTY)
            .begin(enrollments.addTo(held), new ProposalId(1, 1), 0);
    mesh.epoch.set(1);
    mesh.verifier.checkReceived(mesh.store.image(), recovered);
    assertThat(recovered.snapshot().list("Node")).isEqualTo(mesh.store.snapshot().list("Node"));
    assertThat(recovered.snapshot().list("Excerpt")).isEmpty();

    enrollments.dropPages();

    assertThat(enrolled.current().nodes()).hasSize(4);
  }

  @Test
  void aRecoveryEndsWhatWasWitnessedBeforeIt() {
    List<WitnessedEnrollment> shown = witnessed(fleet.ship(2));
    enrollments.learn(shown);
    enrollments.learn(witnessed(self));
    assertThat(enrollments.needsOwn()).isFalse();

    enrolled.adopt(new PolicySnapshot(EpochStatement.VERSIONS, held.snapshot().resources()));
    enrollments.dropOutdated();
    enrollments.learn(shown);

    assertThat(enrolled.isNode(fleet.ship(2).nodeId())).isFalse();
    assertThat(enrollments.needsOwn()).isTrue();
  }

  @Test
  void keepsABoundedNumberAndDropsTheOldestThatIsNotInUse() {
    NodeId used = fleet.ship(2).nodeId();
    FarEnrollments small =
        new FarEnrollments(self, enrolled, () -> held, verifier, id -> false, used::equals, 2);

    for (int ship = 2; ship <= 5; ship++) {
      small.learn(witnessed(fleet.ship(ship)));
    }

    assertThat(small.keptNodes()).containsOnly(used, fleet.ship(5).nodeId());
    assertThat(enrolled.isNode(fleet.ship(3).nodeId())).isFalse();
  }
}
