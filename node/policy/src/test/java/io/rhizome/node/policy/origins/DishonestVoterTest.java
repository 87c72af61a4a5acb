// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.enrollment.EnrollmentKind.NODE;
import static io.rhizome.node.policy.enrollment.EnrollmentKind.OPERATOR;
import static io.rhizome.node.policy.enrollment.EnrollmentKind.REVOKED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A voter sends false logs, records and snapshots. It has its own key, and everything that was ever
 * signed.
 */
class DishonestVoterTest {
  private static final ResourceKey ROUTE = new ResourceKey("Route", "private");
  private static final ResourceKey KEY = new ResourceKey("ApiKey", "shop");

  @TempDir Path dir;
  private SignedMesh mesh;
  private Identity thief;

  @BeforeEach
  void found() throws IOException {
    mesh = new SignedMesh(dir, true);
    thief = mesh.identity("thief");
  }

  /** Applies a proposal without any check, with the best origin that its sender can give it. */
  private PolicyImage forced(PolicyImage to, Proposal proposal) {
    return forced(to, mesh.verifier.originOf(to, proposal).orElseThrow());
  }

  private static PolicyImage forced(PolicyImage to, Origin origin) {
    PolicyMachine machine = new PolicyMachine(to);
    Proposal proposal = origin.proposal();
    machine.replay(
        new PolicyRecord(
            machine.version() + 1,
            proposal.id(),
            proposal.proof().author(),
            0,
            proposal.changes(),
            origin));
    return machine.image();
  }

  private static PolicyImage snapshotAt(long version, PolicyImage image) {
    return new PolicyImage(
        new PolicySnapshot(version, image.snapshot().resources()), List.of(), image.origins());
  }

  private void assertRefused(PolicyImage held, PolicyImage next, String why) {
    PolicyImage sent = PolicyCodec.image(PolicyCodec.encode(next));
    assertThatThrownBy(() -> mesh.verifier.checkReceived(held, sent))
        .isInstanceOf(PolicyException.class)
        .hasMessageContaining(why);
  }

  /** Tries a proposal as the leader's log entry, as a record, and within a snapshot. */
  private void assertVoid(Proposal proposal, String why) {
    PolicyImage held = mesh.store.image();
    assertThat(new PolicyMachine(held).decide(proposal, 0, mesh.verifier))
        .isNotInstanceOf(Decision.Commit.class);
    PolicyImage forged = forced(held, proposal);
    assertRefused(held, forged, why);
    assertRefused(held, snapshotAt(held.snapshot().version() + 9, forged), why);
  }

  /** Threat model: a voter cannot "forge policy". */
  @Test
  void cannotAddAnOperatorWithAnyKeyThatItHas() {
    List<Change> enrollment = List.of(SignedMesh.enrollment(OPERATOR, "thief", thief));
    Proposal signedByNode = mesh.sign(mesh.first, Proof.By.NODE, enrollment);
    Proposal real = mesh.byOperator(Change.put(ROUTE, "{}", Change.ANY));

    assertVoid(signedByNode, "a node may leave or replace its own key");
    assertVoid(mesh.sign(thief, Proof.By.OPERATOR, enrollment), "nobody enrolled its signer");
    assertVoid(mesh.sign(mesh.first, Proof.By.OPERATOR, enrollment), "nobody enrolled its signer");
    assertVoid(
        new Proposal(real.id(), real.mesh(), real.basis(), enrollment, real.proof()),
        "no operator");
    assertRefused(
        PolicyImage.EMPTY,
        forced(mesh.store.image(), new Origin(signedByNode, null)),
        "not how the mesh was founded");
  }

  @Test
  void cannotSendAResourceThatDiffersFromItsOriginOrHasNone() {
    PolicyImage held = mesh.put(ROUTE, "{\"sites\":[\"a\"]}");
    PolicyMachine unsigned = new PolicyMachine(held);
    unsigned.replay(
        new PolicyRecord(
            3,
            mesh.byOperator(Change.delete(ROUTE, 2)).id(),
            "operator:x",
            0,
            List.of(Change.put(ROUTE, "{}", 2))));
    PolicyImage altered = new PolicyImage(unsigned.snapshot(), List.of(), held.origins());

    assertRefused(held, unsigned.image(), "Route/private: nobody has signed it");
    assertRefused(held, altered, "Route/private: it is not what was signed");
    assertRefused(PolicyImage.EMPTY, altered, "Route/private: it is not what was signed");
  }

  /** Threat model: a voter cannot "put an older record back". */
  @Test
  void cannotPutAnOlderRecordBack() {
    Proposal older = mesh.byOperator(Change.put(ROUTE, "{\"open\":true}", Change.ANY));
    PolicyImage before = mesh.commit(older);
    PolicyImage held = mesh.put(ROUTE, "{\"open\":false}");

    assertVoid(older, "it has been changed since");
    assertRefused(held, snapshotAt(9, before), "it has been changed since");
  }

  @Test
  void cannotReviveADeletedKeyOrARevokedNode() {
    Proposal made = mesh.byOperator(Change.put(KEY, "{}", Change.ABSENT));
    PolicyImage before = mesh.commit(made);
    mesh.delete(KEY);
    assertVoid(made, "it has been changed since");
    PolicyImage held = mesh.revoke(mesh.operator, NODE, mesh.second);

    assertRefused(held, snapshotAt(9, before), "ApiKey/shop");
    assertRefused(
        held, snapshotAt(9, held.select(key -> !key.kind().equals(REVOKED.text()))), "Revoked/");
    assertThatThrownBy(() -> mesh.delete(REVOKED.key(mesh.second.nodeId())))
        .hasMessageContaining("protected mesh");
  }

  /** Threat model: a voter cannot "delete a record on its own". */
  @Test
  void cannotDeleteARecordByLeavingItOut() {
    PolicyImage held = mesh.put(ROUTE, "{}");

    for (ResourceKey key : held.snapshot().resources().keySet()) {
      assertRefused(
          held,
          snapshotAt(9, held.select(other -> !other.equals(key))),
          key.equals(PolicySnapshot.PROTECTION) ? "this policy is not" : key + ": it is missing");
    }
  }

  @Test
  void cannotHideAChangeFromWatchersOrShowThemAnother() {
    PolicyImage held = mesh.put(KEY, "{}");
    PolicyImage next = mesh.delete(KEY);
    PolicyRecord last = next.records().get(2);

    for (List<Change> told :
        List.of(List.<Change>of(), List.of(Change.put(KEY, "{\"admin\":true}", 2)))) {
      PolicyRecord lie = new PolicyRecord(3, last.id(), last.author(), 0, told, last.origin());
      assertRefused(
          held, new PolicyImage(next.snapshot(), List.of(lie), next.origins()), "ApiKey/shop");
    }
  }

  @Test
  void cannotHideAFalseRecordBehindAHistoryThatIsOutOfOrder() {
    PolicyImage held = mesh.store.image();
    PolicyImage next = mesh.put(ROUTE, "{}");
    PolicyRecord last = next.records().get(1);
    PolicyRecord padding = new PolicyRecord(99, last.id(), last.author(), 0, List.of());
    PolicyRecord lie =
        new PolicyRecord(2, last.id(), last.author(), 0, List.of(Change.put(KEY, "{}", 0)));

    assertRefused(
        held, new PolicyImage(next.snapshot(), List.of(padding, lie), next.origins()), "has a gap");
    assertRefused(
        withoutOrigins(held),
        new PolicyImage(next.snapshot(), List.of(lie), next.origins()),
        "nobody has signed its change");
  }

  @Test
  void cannotUseDeletionsThatANodeHasSeenToDropAnotherRecord() {
    mesh.put(ROUTE, "{}");
    for (int batch = 0; batch < 9; batch++) {
      String prefix = "r" + batch + "-";
      List<ResourceKey> keys =
          IntStream.range(0, 64).mapToObj(i -> new ResourceKey("Route", prefix + i)).toList();
      mesh.commit(
          mesh.byOperator(
              keys.stream().map(key -> Change.put(key, "{}", 0)).toArray(Change[]::new)));
      mesh.commit(
          mesh.byOperator(
              keys.stream().map(key -> Change.delete(key, Change.ANY)).toArray(Change[]::new)));
    }
    ResourceKey last = new ResourceKey("Route", "last");
    mesh.put(last, "{}");
    PolicyImage held = mesh.delete(last);

    for (String name : List.of("private", "last")) {
      assertRefused(
          held, snapshotAt(99, held.select(key -> !key.name().equals(name))), "it is missing");
    }
  }

  @Test
  void cannotOutliveItsRevocationByAKeyReplacementThatWasNeverCommitted() {
    PolicyImage misled = forced(mesh.store.image(), mesh.succession(mesh.first, thief));
    mesh.revoke(mesh.operator, NODE, mesh.first);
    PolicyImage honest = mesh.put(ROUTE, "{}");

    assertThatCode(() ->
            assertThat(mesh.verifier.accept(misled, honest).snapshot())
                .isEqualTo(honest.snapshot()))
        .doesNotThrowAnyException();
  }

  @Test
  void cannotUseTheKeyOfARevokedOperatorOrItsToken() {
    Identity former = mesh.identity("former");
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(OPERATOR, "former", former)));
    TokenKey token = mesh.token(former, 1);
    Origin backdated =
        mesh.verifier
            .originOf(
                mesh.store.image(),
                mesh.sign(former, Proof.By.OPERATOR, List.of(Change.put(KEY, "{}", 0))))
            .orElseThrow();
    PolicyImage held = mesh.revoke(mesh.operator, OPERATOR, former);

    assertRefused(held, forced(held, backdated), "which was revoked");
    assertVoid(mesh.join(token, "late"), "which was revoked");
  }

  @Test
  void cannotMakeTwoNodesOfItsKeyOrOfOneUseOfAToken() {
    TokenKey token = mesh.token(mesh.operator, 1);
    PolicyImage held = mesh.store.image();
    Origin oneJoin = mesh.verifier.originOf(held, mesh.join(token, "one")).orElseThrow();
    Origin otherJoin = mesh.verifier.originOf(held, mesh.join(token, "other")).orElseThrow();
    Origin oneKey = mesh.verifier.originOf(held, mesh.succession(mesh.first, thief)).orElseThrow();
    Origin otherKey =
        mesh.verifier
            .originOf(held, mesh.succession(mesh.first, mesh.identity("twin")))
            .orElseThrow();

    assertRefused(held, forced(forced(held, oneJoin), otherJoin), "has not consumed a use");
    assertRefused(
        forced(held, oneJoin), forced(forced(held, oneJoin), otherJoin), "has been changed since");
    assertRefused(held, forced(forced(held, oneKey), otherKey), "revoked by another change");
    assertRefused(
        forced(held, oneKey), forced(forced(held, oneKey), otherKey), "which was revoked");
  }

  @Test
  void cannotEndTheProtectionOrGiveANodeAnotherMeshsPolicy() throws IOException {
    SignedMesh other = new SignedMesh(Files.createDirectory(dir.resolve("other")), true);

    assertRefused(
        PolicyImage.EMPTY,
        mesh.store.image().select(key -> !key.equals(PolicySnapshot.PROTECTION)),
        "this policy is not");
    assertRefused(PolicyImage.EMPTY, withoutOrigins(mesh.store.image()), "nobody has signed it");
    assertRefused(PolicyImage.EMPTY, other.store.image(), "other operators");
  }

  @Test
  void cannotRaiseTheVersionBeyondTheNextRecovery() {
    PolicyImage held = mesh.store.image();

    assertRefused(held, snapshotAt(EpochStatement.VERSIONS, held), "far beyond");
  }

  @Test
  void cannotPassOffAnOlderStateAsARecoveryThatNoOperatorOrdered() {
    PolicyImage older = mesh.put(KEY, "{}");
    PolicyImage held = mesh.delete(KEY);
    PolicyImage recovered = snapshotAt(EpochStatement.VERSIONS, older);

    assertRefused(held, recovered, "ApiKey/shop");
    mesh.epoch.set(1);
    assertThatCode(() -> mesh.verifier.checkReceived(held, recovered)).doesNotThrowAnyException();
  }

  @Test
  void cannotUseAnExcerptToLeaveOutWhatALeafEnforces() {
    PolicyExcerpt excerpt = new PolicyExcerpt(mesh.second.nodeId());
    PolicyImage held = excerpt.of(mesh.put(ROUTE, "{}"));

    assertRefused(held, snapshotAt(9, held.select(key -> !key.equals(ROUTE))), "it is missing");
  }

  /**
   * Threat model: a seed cannot "give a joining node members that nobody enrolled, unless it made
   * the token or the pairing code".
   */
  @Test
  void aSeedCannotGiveAJoinerFalseMembers() {
    PolicyImage held = mesh.store.image();
    JoinToken token =
        JoinToken.newBuilder()
            .setMesh(mesh.id)
            .setProtection(
                ByteString.copyFrom(
                    ProtectionBody.in(held.snapshot()).orElseThrow().fingerprint().toArray()))
            .build();
    List<Change> operator = List.of(SignedMesh.enrollment(OPERATOR, "thief", thief));
    String ownRoot = ProtectionBody.of(List.of(SignedMesh.entry("thief", thief))).text();
    List<Change> root = List.of(Change.put(PolicySnapshot.PROTECTION, ownRoot, Change.ANY));

    assertThatCode(() -> EnrollmentExchange.checkAtJoin(token, answer(held)))
        .doesNotThrowAnyException();
    for (List<Change> changes : List.of(operator, root)) {
      PolicyImage forged = forced(held, mesh.sign(thief, Proof.By.OPERATOR, changes));
      assertThatThrownBy(() -> EnrollmentExchange.checkAtJoin(token, answer(forged)))
          .isInstanceOf(PolicyException.class);
      assertThatThrownBy(() -> mesh.verifier.checkEnrollments(held, forged))
          .isInstanceOf(PolicyException.class);
    }
  }

  private static JoinResponse answer(PolicyImage policy) {
    return JoinResponse.newBuilder()
        .setEnrollments(ByteString.copyFrom(EnrollmentExchange.encode(policy)))
        .build();
  }

  private static PolicyImage withoutOrigins(PolicyImage image) {
    return new PolicyImage(
        image.snapshot(),
        image.records().stream()
            .map(each ->
                new PolicyRecord(
                    each.version(), each.id(), each.author(), each.stampMillis(), each.changes()))
            .toList());
  }
}
