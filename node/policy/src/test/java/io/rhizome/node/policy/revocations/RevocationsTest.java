// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.mesh.identity.Signing;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.RevocationQuota;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class RevocationsTest {
  private static final ResourceKey KEY = new ResourceKey("ApiKey", "k");
  private static final ResourceKey TENANT = new ResourceKey("Tenant", "a");
  private static final String HOLDS = "the revocation holds at this node";

  private Path dir;
  private SignedMesh mesh;
  private Identity alice;
  private RevokingNode node;

  @BeforeEach
  void found(@TempDir Path temporary) throws IOException {
    dir = temporary;
    mesh = new SignedMesh(dir, true);
    alice = mesh.identity("alice");
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "alice", alice)));
    mesh.put(KEY, "{}");
    node = start();
  }

  private RevokingNode start() throws IOException {
    return new RevokingNode(mesh, dir.resolve("policy"));
  }

  private Origin originOf(Proposal proposal) {
    return mesh.verifier.originOf(mesh.store.image(), proposal).orElseThrow();
  }

  private Proposal deletion(Identity signer) {
    return mesh.sign(signer, Proof.By.OPERATOR, List.of(Change.delete(KEY, Change.ANY)));
  }

  private List<Change> revoking(EnrollmentKind kind, Identity key) {
    return new RevokedBody("gone", "stolen")
        .changes(mesh.store.snapshot(), mesh.resource(kind.key(key.nodeId())));
  }

  private Proposal revocation(Identity signer, EnrollmentKind kind, Identity key) {
    return mesh.sign(signer, Proof.By.OPERATOR, revoking(kind, key));
  }

  private static Change ban(NodeId key) {
    return Change.put(
        EnrollmentKind.REVOKED.key(key), new RevokedBody("sign-in", "").text(), Change.ABSENT);
  }

  /** Signs as a browser whose sign-in lasts for another minute. */
  private Proposal bySignIn(Identity browser, List<Change> changes) {
    Proposal draft = mesh.sign(mesh.operator, Proof.By.OPERATOR, changes);
    byte[] grant =
        Delegation.grant(
            mesh.operator, mesh.id, browser.publicKey(), node.wallMillis.get() + 60_000);
    byte[] signature;
    try {
      Signature plain = Signature.getInstance("SHA256withECDSAinP1363Format");
      plain.initSign(browser.privateKey());
      plain.update(draft.signedBytes().toArray());
      signature = ByteBuffer.allocate(Delegation.BYTES).put(grant).put(plain.sign()).array();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
    Proof proof =
        new Proof(Proof.By.OPERATOR, draft.proof().subject(), Bytes.EMPTY, Bytes.of(signature));
    return new Proposal(draft.id(), mesh.id, draft.basis(), changes, proof);
  }

  private String failureOf(Proposal proposal) {
    return node.store
        .propose(proposal)
        .handle((version, failure) -> String.valueOf(failure))
        .toCompletableFuture()
        .join();
  }

  private static PolicyImage recover(PolicyImage from, NodeId voter) {
    return new EpochStatement("m", 1, voter, voter, Bytes.EMPTY)
        .begin(from, new ProposalId(1, 1), 0);
  }

  @Test
  void aDeletionHoldsWithoutAMajorityAndAfterARestartAndIsCommittedLater() throws IOException {
    assertThat(failureOf(deletion(mesh.operator))).contains(HOLDS, "pending", "no quorum");

    node = start();
    assertThat(node.revocations.isDeleted(KEY)).isTrue();
    assertThat(node.revocations.current().applyTo(mesh.store.snapshot()).resources())
        .doesNotContainKey(KEY);
    assertThat(node.store.commitMissing().toCompletableFuture().join()).isFalse();

    node.answer = null;
    assertThat(node.store.commitMissing().toCompletableFuture().join()).isTrue();
    assertThat(mesh.store.snapshot().resources()).doesNotContainKey(KEY);
  }

  @Test
  void aDeletionHoldsInMemoryIfTheDiskFails() throws IOException {
    Files.createDirectories(dir.resolve("policy"));
    Files.move(dir.resolve("policy"), dir.resolve("away"));
    Files.writeString(dir.resolve("policy"), "no directory");

    assertThat(failureOf(deletion(mesh.operator))).contains(HOLDS, "in memory");
    assertThat(node.revocations.isDeleted(KEY)).isTrue();
  }

  /**
   * Threat model: a voter cannot "keep a revocation that was sent to another node from taking
   * effect".
   */
  @Test
  void aRevocationHoldsAlthoughTheLeaderRefusesItWithoutCause() {
    node.answer = new PolicyException(Code.DENIED, "I am staying");

    assertThat(failureOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.second)))
        .contains(HOLDS);
    assertThat(node.enrolled.isNode(mesh.second.nodeId())).isFalse();
  }

  @Test
  void nothingHoldsOfAProposalThatConflictsOrChangesMoreOrRevokesThisNode() {
    for (Proposal proposal :
        List.of(
            mesh.byOperator(Change.delete(KEY, 999)),
            mesh.byOperator(Change.delete(KEY, Change.ANY), Change.put(TENANT, "{}", Change.ANY)),
            deletion(mesh.identity("stranger")),
            revocation(mesh.operator, EnrollmentKind.NODE, mesh.first))) {
      assertThat(failureOf(proposal)).contains("no quorum").doesNotContain(HOLDS);
    }
    assertThat(node.revocations.current().origins()).isEmpty();
  }

  /** Threat model: an operator cannot "undo a revocation, by a recovery or a restore". */
  @Test
  void revocationsOutlastARecoveryWhoseVoterCommitsThemAgain() throws Exception {
    PolicyImage before = mesh.store.image();
    mesh.delete(KEY);
    mesh.revoke(mesh.operator, EnrollmentKind.NODE, mesh.second);
    Proposal other = mesh.byOperator(Change.put(TENANT, "{}", Change.ANY));
    node.catchUp();

    PolicyMachine voter = new PolicyMachine(recover(before, mesh.first.nodeId()));
    mesh.epoch.set(1);
    node.show(voter.image());
    assertThat(node.enrolled.isNode(mesh.second.nodeId())).isFalse();
    assertThat(failureOf(mesh.byOperator(Change.put(KEY, "{}", Change.ANY))))
        .contains("ApiKey/k was revoked for good");

    for (Origin lost : node.revocations.current().missingFrom(voter.snapshot())) {
      PolicyImage held = voter.image();
      voter.replay(((Decision.Commit) voter.decide(lost.proposal(), 0, mesh.verifier)).record());
      mesh.verifier.checkReceived(held, voter.image());
    }
    assertThat(voter.version()).isEqualTo(EpochStatement.VERSIONS + 2);
    assertThat(node.revocations.current().missingFrom(voter.snapshot())).isEmpty();
    assertThat(voter.decide(other, 0, mesh.verifier)).isInstanceOf(Decision.Refused.class);
  }

  /** Threat model: an enrolled node cannot "forge a revocation". */
  @Test
  void refusesWhatNoOperatorSigned() {
    Proposal byNode =
        mesh.sign(mesh.second, Proof.By.NODE, revoking(EnrollmentKind.NODE, mesh.first));

    assertThat(node.offer(originOf(byNode), new Origin(deletion(mesh.second), null))).isZero();
    assertThat(node.revocations.merge(List.of(new byte[0], new byte[] {0, 0, 0, 1, 7}))).isZero();
    assertThat(node.offer(originOf(deletion(alice)))).isOne();
  }

  /**
   * Threat model: a revoked operator cannot "revoke anything at a node that has seen its
   * revocation".
   */
  @Test
  void whatANodeHasSeenFirstWins() {
    Identity accomplice = mesh.identity("accomplice");
    Origin enrollment =
        originOf(
            mesh.sign(
                alice,
                Proof.By.OPERATOR,
                List.of(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "b", accomplice))));

    int taken =
        node.offer(
            originOf(revocation(mesh.operator, EnrollmentKind.OPERATOR, alice)),
            originOf(revocation(alice, EnrollmentKind.OPERATOR, mesh.operator)),
            new Origin(deletion(accomplice), enrollment));

    assertThat(taken).isOne();
    assertThat(node.enrolled.isOperator(mesh.operator.nodeId())).isTrue();
    assertThat(node.enrolled.isOperator(alice.nodeId())).isFalse();
    assertThat(failureOf(deletion(alice))).contains("which was revoked").doesNotContain(HOLDS);
  }

  @Test
  void aNodeThatWasAwayFollowsTheReplacementOfAnOperator() throws IOException {
    Identity heir = mesh.identity("heir");
    RevokingNode present = new RevokingNode(mesh, dir.resolve("present"));
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "heir", heir)));
    mesh.revoke(mesh.operator, EnrollmentKind.NODE, mesh.second);
    mesh.revoke(heir, EnrollmentKind.OPERATOR, mesh.operator);
    mesh.commit(deletion(heir));
    present.catchUp();

    assertThat(node.revocations.merge(present.revocations.encode(true))).isEqualTo(3);
  }

  /** Threat model: an operator cannot "remove the last operator". */
  @Test
  void theLastOperatorAndTheLastNodeStay() {
    Proposal last = revocation(mesh.operator, EnrollmentKind.OPERATOR, mesh.operator);
    assertThat(node.offer(originOf(revocation(alice, EnrollmentKind.OPERATOR, alice)))).isOne();
    assertThat(node.offer(originOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.second))))
        .isOne();

    assertThat(node.offer(originOf(last))).isZero();
    assertThat(failureOf(last)).contains("the last operator");
    assertThat(node.offer(originOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.first))))
        .isZero();
  }

  /**
   * Threat model: a signed-in browser cannot "add or revoke operators", "act once it has expired"
   * or "act once it is revoked".
   */
  @Test
  void aSignInRevokesOnlyItselfAndNodes() {
    Identity browser = mesh.identity("browser");
    node.answer = null;

    assertThat(failureOf(bySignIn(browser, List.of(ban(mesh.identity("invented").nodeId())))))
        .contains("a sign-in to the console cannot change Revoked/");
    assertThat(failureOf(bySignIn(browser, List.of(ban(browser.nodeId()))))).isEqualTo("null");
  }

  @Test
  void aSignInIsRevokedAlthoughItHasFilledPolicy() throws IOException {
    // After the upgrade, revocations have room of their own.
    mesh = SignedMesh.ofLastRelease(Files.createDirectory(dir.resolve("older")));
    node = start();
    for (int i = 0; mesh.store.snapshot().resources().size() < PolicyLimits.MAX_RESOURCES; i++) {
      int room = PolicyLimits.MAX_RESOURCES - mesh.store.snapshot().resources().size();
      String prefix = "t" + i + "-";
      mesh.commit(
          mesh.byOperator(
              IntStream.range(0, Math.min(room, PolicyLimits.MAX_CHANGES))
                  .mapToObj(n -> Change.put(new ResourceKey("Tenant", prefix + n), "{}", 0))
                  .toArray(Change[]::new)));
    }
    node.catchUp();
    node.answer = null;

    assertThat(failureOf(mesh.byOperator(ban(mesh.identity("browser").nodeId())))).contains(HOLDS);
  }

  @Test
  void aHeldRevocationOfAMemberAsksForANewMeshKeyAndNotForAnotherTry() {
    node.answer = PolicyException.undecided(false, "no quorum; try again in a moment");

    assertThat(failureOf(deletion(mesh.operator))).endsWith("pending: no quorum");
    assertThat(failureOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.second)))
        .endsWith("no quorum; once a majority is back, run `rhizome mesh rotate-key`");
    assertThat(failureOf(revocation(mesh.operator, EnrollmentKind.OPERATOR, alice)))
        .contains(HOLDS, "rotate-key");
  }

  @Test
  void writesAdviseARecoveryOnceTheOnlyVoterIsRevoked() {
    node.voters = List.of(mesh.second.nodeId());
    node.answer = PolicyException.undecided(false, "no quorum; try again in a moment");
    Proposal tenant = mesh.byOperator(Change.put(TENANT, "{}", Change.ANY));
    assertThat(failureOf(tenant)).endsWith("try again in a moment");

    for (Proposal proposal :
        List.of(
            revocation(mesh.operator, EnrollmentKind.NODE, mesh.second),
            tenant,
            mesh.byOperator(
                Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY)))) {
      assertThat(failureOf(proposal)).contains("policy recover").doesNotContain("try again");
    }
  }

  @Test
  void noMeshKeyIsMadeWhilePolicyEnrollsARevokedNode() {
    assertThat(failureOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.second)))
        .contains(HOLDS);
    ResourceKey second = EnrollmentKind.NODE.key(mesh.second.nodeId());
    mesh.put(second, mesh.resource(second).body());
    node.answer = null;

    assertThat(
            failureOf(
                mesh.byOperator(
                    Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY))))
        .contains("rhizome policy reconcile");
  }

  @Test
  void aSignInRevokesNoOperatorAndNothingAfterItsEnd() {
    Identity browser = Identity.generate();
    node.offer(originOf(bySignIn(browser, List.of(ban(alice.nodeId())))));
    assertThat(node.enrolled.isOperator(alice.nodeId())).isTrue();
    assertThat(node.offer(originOf(revocation(alice, EnrollmentKind.NODE, mesh.second)))).isOne();

    Proposal deletion = bySignIn(browser, List.of(Change.delete(KEY, Change.ANY)));
    node.wallMillis.addAndGet(60_000);
    assertThat(node.offer(originOf(deletion))).isZero();

    node.wallMillis.addAndGet(-60_000);
    assertThat(failureOf(mesh.byOperator(ban(browser.nodeId())))).contains(HOLDS);
    assertThat(node.offer(originOf(deletion))).isZero();
    assertThat(node.enrolled.current().revoked(browser.nodeId())).isPresent();

    assertThat(node.offer(originOf(revocation(mesh.operator, EnrollmentKind.OPERATOR, alice))))
        .isOne();
    assertThat(node.enrolled.isOperator(alice.nodeId())).isFalse();
  }

  /** Threat model: a revoked node cannot "escape by replacing its key". */
  @Test
  void theSuccessorsOfARevokedNodeAreRevoked() throws IOException {
    Identity next = mesh.identity("next");
    Identity last = mesh.identity("last");
    Proposal succession = mesh.succession(mesh.second, next);
    node.offer(originOf(revocation(mesh.operator, EnrollmentKind.NODE, mesh.second)));
    assertThat(failureOf(succession)).contains("which was revoked");

    // A leader that has not seen the revocation commits it.
    mesh.commit(succession);
    mesh.commit(mesh.succession(next, last));
    List<Boolean> enrolled = new ArrayList<>();
    node.enrolled.onChange(now -> enrolled.add(now.isNode(last.nodeId())));
    node.catchUp();

    assertThat(enrolled).containsOnly(false);
    assertThat(start().enrolled.isNode(last.nodeId())).isFalse();
    byte[] proof = node.revocations.proofFor(last.nodeId()).orElseThrow();
    assertThat(
            new RevokingNode(mesh, dir.resolve("last"))
                .revocations.verifyReport(last.nodeId(), proof))
        .hasValueSatisfying(text -> assertThat(text).endsWith("was revoked: stolen"));
  }

  /** Threat model: a revoked node cannot "escape by replacing its key". */
  @Test
  void aRevocationThatLosesTheRaceWithANewKeyEndsThatKey() {
    Identity next = mesh.identity("next");
    Proposal revocation = revocation(mesh.operator, EnrollmentKind.NODE, mesh.second);
    Proposal forged = revocation(mesh.identity("stranger"), EnrollmentKind.NODE, mesh.second);
    mesh.commit(mesh.succession(mesh.second, next));
    node.catchUp();
    node.answer = null;

    assertThat(failureOf(forged)).doesNotContain(HOLDS);
    assertThat(node.enrolled.isNode(next.nodeId())).isTrue();
    assertThat(failureOf(revocation)).contains(HOLDS);
    assertThat(node.enrolled.isNode(next.nodeId())).isFalse();
  }

  /** Threat model: an enrolled node cannot "fill the set of revocations". */
  @Test
  void keepsOnlyTheFirstReplacementsOfOneNode() {
    Identity key = mesh.second;
    for (int i = 0; i < 20; i++) {
      Identity next = Identity.generate();
      mesh.commit(mesh.succession(key, next));
      key = next;
    }
    node.catchUp();

    assertThat(node.revocations.current().origins()).hasSize(16);
    assertThat(node.revocations.current().bytes()).isLessThan(RevocationSet.MAX_BYTES / 50);
  }

  @Test
  void aReplacedKeyEndsAndItsSuccessorStays() {
    Identity next = mesh.identity("next");
    mesh.commit(mesh.succession(mesh.second, next));
    node.catchUp();

    assertThat(node.revocations.current().credentials())
        .containsExactly(EnrollmentKind.REVOKED.key(mesh.second.nodeId()));
    assertThat(node.enrolled.isNode(next.nodeId())).isTrue();
  }

  /** Threat model: an enrolled node cannot "fill the set of revocations". */
  @Test
  void takesOnlyOneSuccessionOfAnEnrolledKey() {
    Identity next = mesh.identity("next");
    Origin first = originOf(mesh.succession(mesh.second, next));
    Origin fork = originOf(mesh.succession(mesh.second, mesh.identity("fork")));
    mesh.commit(first.proposal());
    Origin further = originOf(mesh.succession(next, mesh.identity("further")));

    assertThat(node.offer(first, fork, further)).isOne();
  }

  /** Threat model: an enrolled node cannot "make another believe that it is revoked". */
  @Test
  void aNodeBelievesOnlyItsOwnSignedRevocation() {
    NodeId self = mesh.first.nodeId();
    Proposal byNode =
        mesh.sign(mesh.second, Proof.By.NODE, revoking(EnrollmentKind.NODE, mesh.first));
    byte[] signed =
        PolicyCodec.encode(originOf(revocation(alice, EnrollmentKind.NODE, mesh.first)));

    assertThat(node.revocations.verifyReport(self, new byte[0])).isEmpty();
    assertThat(node.revocations.verifyReport(self, PolicyCodec.encode(originOf(byNode)))).isEmpty();
    assertThat(node.revocations.verifyReport(mesh.second.nodeId(), signed)).isEmpty();
    assertThat(node.revocations.verifyReport(self, signed)).isPresent();
  }

  @Test
  void aMeshKeyThatWasSignedWithARevocationReachesNeitherThatNodeNorAFile() {
    List<Change> changes = new ArrayList<>(revoking(EnrollmentKind.NODE, mesh.second));
    changes.add(Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY));
    mesh.commit(mesh.sign(mesh.operator, Proof.By.OPERATOR, changes));
    node.catchUp();

    assertThat(node.revocations.encode(true)).hasSize(1);
    assertThat(node.revocations.encode(false)).isEmpty();
    assertThat(node.revocations.proofFor(mesh.second.nodeId())).isEmpty();
  }

  @Test
  void aTokenEndsWithItsDeletionOrWithItsOperator() {
    TokenKey deleted = mesh.token(mesh.operator, 1);
    TokenKey orphaned = mesh.token(alice, 1);
    node.catchUp();
    node.answer = null;
    node.offer(
        originOf(
            mesh.byOperator(Change.delete(EnrollmentKind.TOKEN.key(deleted.id()), Change.ANY))),
        originOf(revocation(mesh.operator, EnrollmentKind.OPERATOR, alice)));

    assertThat(failureOf(mesh.join(deleted, "one"))).contains("no such token");
    assertThatThrownBy(() -> node.revocations.check(mesh.join(orphaned, "two")))
        .hasMessageContaining("which was revoked");
  }

  @Test
  void keysCannotUseTheRoomForTheRevocationsOfMembers() throws IOException {
    RevocationSet set = new RevocationSet();
    Proposal signed = deletion(mesh.operator);
    for (int i = 0, taken = 0; taken == i; i++) {
      List<Change> changes = List.of(Change.delete(new ResourceKey("ApiKey", "k" + i), Change.ANY));
      Proposal next = new Proposal(signed.id(), mesh.id, 1, changes, signed.proof());
      taken += set.add(new Origin(next, null)) ? 1 : 0;
    }

    assertThat(set.bytes()).isLessThanOrEqualTo(RevocationSet.MAX_BYTES);
    assertThat(set.origins()).hasSizeGreaterThan(25_000);
    List<Change> changes = revoking(EnrollmentKind.NODE, mesh.second);
    assertThat(set.add(originOf(bySignIn(Identity.generate(), changes)))).isFalse();
    assertThat(set.add(originOf(mesh.sign(alice, Proof.By.OPERATOR, changes)))).isTrue();

    RevocationFiles files = new RevocationFiles(StateDirectory.open(dir.resolve("many")));
    assertThat(files.append(set.origins().subList(0, 300))).isTrue();
    assertThat(files.append(set.origins().subList(300, 400))).isTrue();
    assertThat(new RevocationFiles(StateDirectory.open(dir.resolve("many"))).load())
        .isEqualTo(set.origins().subList(0, 400));
  }

  @Test
  void aMeshThatIsNotProtectedKeepsNone() throws IOException {
    mesh = new SignedMesh(Files.createDirectory(dir.resolve("older")), false);
    mesh.put(KEY, "{}");
    node = start();

    assertThat(failureOf(deletion(mesh.operator))).doesNotContain(HOLDS);
    assertThat(node.offer(new Origin(deletion(mesh.operator), null))).isZero();
  }

  private Proposal handingOver(Identity signer, Identity old, SignatureHandover handover) {
    return mesh.sign(
        signer,
        Proof.By.OPERATOR,
        new RevokedBody("gone", "", handover)
            .changes(
                mesh.store.snapshot(), mesh.resource(EnrollmentKind.OPERATOR.key(old.nodeId()))));
  }

  private boolean trustsModel(Identity named, Identity signer, Digest id) {
    byte[] message = SignedManifest.signedBytes(id);
    return Signing.ofManifests(node.enrolled)
        .trusted(named.nodeId().bytes(), message, signer.sign(message));
  }

  @Test
  void theLargestHandoverFitsAndKeepsOnlyTrueSignaturesOfWhatItNames() {
    List<Digest> kept =
        IntStream.range(0, SignatureHandover.MAX_KEPT)
            .mapToObj(i -> Digest.sha256(new byte[i]))
            .toList();
    mesh.commit(
        handingOver(
            mesh.operator, alice, SignatureHandover.sign(alice.publicKey(), mesh.operator, kept)));
    node.catchUp();

    assertThat(trustsModel(alice, alice, kept.get(0))).isTrue();
    assertThat(trustsModel(alice, mesh.second, kept.get(0))).isFalse();
    assertThat(trustsModel(alice, alice, Digest.sha256(new byte[] {1}))).isFalse();
  }

  @Test
  void aHandoverThatItsHeirDidNotSignKeepsNothing() {
    Digest model = Digest.sha256(new byte[0]);
    SignatureHandover own = SignatureHandover.sign(alice.publicKey(), alice, List.of(model));
    assertThat(
            node.offer(
                originOf(
                    handingOver(
                        alice,
                        alice,
                        new SignatureHandover(
                            own.key(), mesh.operator.nodeId(), own.kept(), own.signature())))))
        .isOne();

    assertThat(trustsModel(alice, alice, model)).isFalse();
  }

  @Test
  void anOperatorThatWasOnlyLearnedEndsWithTheKeyThatEnrolledIt() throws IOException {
    Identity stranger = mesh.identity("stranger");
    Origin enrollment =
        originOf(
            mesh.sign(
                alice,
                Proof.By.OPERATOR,
                List.of(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "b", stranger))));
    NodeId nobody = mesh.identity("nobody").nodeId();
    node.offer(
        new Origin(
            mesh.sign(
                stranger,
                Proof.By.OPERATOR,
                List.of(
                    Change.delete(EnrollmentKind.OPERATOR.key(nobody), Change.ANY), ban(nobody))),
            enrollment));
    assertThat(node.enrolled.isOperator(stranger.nodeId())).isTrue();

    node.offer(originOf(revocation(mesh.operator, EnrollmentKind.OPERATOR, alice)));

    assertThat(node.enrolled.isOperator(stranger.nodeId())).isFalse();
    assertThat(start().enrolled.isOperator(stranger.nodeId())).isFalse();
  }

  @Test
  void retiredNodesTakeNoRoomFromOtherRevocationsNorFromPolicyAfterTheUpgrade() {
    RevokedBody retired = new RevokedBody("box", RevokedBody.RETIRED);
    Proposal retirement =
        mesh.sign(
            alice,
            Proof.By.OPERATOR,
            retired.changes(
                mesh.store.snapshot(),
                mesh.resource(EnrollmentKind.NODE.key(mesh.second.nodeId()))));
    assertThat(node.offer(originOf(retirement))).isOne();
    assertThat(node.revocations.current().bytes()).isZero();

    SortedMap<ResourceKey, Resource> full = new TreeMap<>();
    IntStream.range(0, PolicyLimits.MAX_RESOURCES)
        .mapToObj(i -> EnrollmentKind.REVOKED.key("n" + i))
        .forEach(key -> full.put(key, new Resource(key, 1, retired.text(), "", 0)));
    PolicyMachine voter =
        new PolicyMachine(
            new PolicyImage(new PolicySnapshot(mesh.store.snapshot().version(), full), List.of()));
    Proposal more =
        mesh.byOperator(
            SignedMesh.enrollment(EnrollmentKind.NODE, "a", mesh.first),
            SignedMesh.enrollment(EnrollmentKind.NODE, "b", mesh.second));
    assertThat(voter.decide(more, 0)).isInstanceOf(Decision.Refused.class);
    PolicyImage before = voter.image();
    for (ResourceKey mark : List.of(PolicySnapshot.UPGRADE_FINISHED, RevocationQuota.MARK)) {
      voter.restore(before);
      for (Proposal next :
          List.of(mesh.byOperator(Change.put(mark, retired.text(), Change.ABSENT)), more)) {
        voter.replay(((Decision.Commit) voter.decide(next, 0)).record());
      }
      assertThat(PolicyCodec.image(PolicyCodec.encode(voter.image())).snapshot().resources())
          .hasSize(PolicyLimits.MAX_RESOURCES + 3);
      assertThat(voter.snapshot().isUpgradeFinished())
          .isEqualTo(!mark.equals(RevocationQuota.MARK));
    }
  }

  @Test
  void logsNoMissingRevocationBeforeTheFirstPolicy() throws IOException {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(Revocations.class);
    Revocations fresh =
        new Revocations(
            StateDirectory.open(dir.resolve("fresh")),
            new PolicyEnrolledMembers(node.enrolled.current()),
            mesh.verifier::signatures,
            node.wallMillis::get,
            Runnable::run);
    Origin deleted = originOf(deletion(mesh.operator));
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      assertThat(fresh.merge(List.of(PolicyCodec.encode(deleted)))).isEqualTo(1);
      assertThat(lines.list).isEmpty();
      assertThat(node.offer(deleted)).isEqualTo(1);
      assertThat(lines.list).hasSize(1);
    } finally {
      logger.setLevel(null);
      logger.detachAppender(lines);
    }
  }
}
