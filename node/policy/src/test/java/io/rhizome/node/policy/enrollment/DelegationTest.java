// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A browser's key signs calls and proposals for an operator, within the limits of its grant. */
final class DelegationTest {
  private static final long EXPIRY_MILLIS = FoundedMesh.NOW_MILLIS + 60_000;
  private static final byte[] CALL = {1, 2, 3};
  private static final Change TENANT = Change.put(new ResourceKey("Tenant", "a"), "{}", Change.ANY);

  private final Identity browser = Identity.generate();
  private FoundedMesh mesh;
  private byte[] grant;

  @BeforeEach
  void found(@TempDir Path dir) throws IOException {
    mesh = new FoundedMesh(dir);
    mesh.found();
    grant = grantBy(mesh.operator, mesh.founding.mesh());
  }

  private byte[] grantBy(Identity signer, String meshId) {
    return Delegation.grant(signer, meshId, browser.publicKey(), EXPIRY_MILLIS);
  }

  private byte[] sign(Identity delegate, byte[] message) throws GeneralSecurityException {
    Signature signature = Signature.getInstance("SHA256withECDSAinP1363Format");
    signature.initSign(delegate.privateKey());
    signature.update(message);
    return ByteBuffer.allocate(Delegation.BYTES).put(grant).put(signature.sign()).array();
  }

  private Status call(Identity delegate) throws GeneralSecurityException {
    OperatorProofs proofs = new OperatorProofs(mesh.first.nodeId(), mesh.enrollments(), () -> 0);
    proofs.acceptDelegations(
        mesh.founding::mesh,
        mesh.wallMillis::get,
        key -> mesh.enrollments().revoked(key).isPresent());
    byte[] nonce = proofs.issueNonce();
    byte[] signature = sign(delegate, ProofFormat.message("call", proofs.self(), nonce, CALL));
    return proofs.verify("call", nonce, mesh.operator.nodeId().bytes(), signature, CALL);
  }

  private void propose(Identity delegate, List<Change> changes) throws GeneralSecurityException {
    String operator = mesh.operator.nodeId().toString();
    Proposal draft =
        new Proposal(
            mesh.id(),
            mesh.founding.mesh(),
            mesh.store.snapshot().version(),
            changes,
            new Proof(Proof.By.OPERATOR, operator, Bytes.EMPTY, Bytes.EMPTY));
    Bytes signature = Bytes.of(sign(delegate, draft.signedBytes().toArray()));
    Proof proof = new Proof(Proof.By.OPERATOR, operator, Bytes.EMPTY, signature);
    mesh.store
        .propose(new Proposal(draft.id(), draft.mesh(), draft.basis(), changes, proof))
        .toCompletableFuture()
        .join();
  }

  private void assertRefused(Identity delegate, Status.Code code, String reason)
      throws GeneralSecurityException {
    assertThat(call(delegate).getCode()).isEqualTo(code);
    assertThatThrownBy(() -> propose(delegate, List.of(TENANT))).hasMessageContaining(reason);
  }

  private static Change enroll(EnrollmentKind kind, Identity key) {
    String body = EntryBody.of(Roster.Entry.of("new", key, new TreeMap<>()));
    return Change.put(kind.key(key.nodeId()), body, Change.ABSENT);
  }

  private List<Change> revoke(EnrollmentKind kind, Identity key) {
    var policy = mesh.store.snapshot();
    return new RevokedBody("old", "")
        .changes(policy, policy.get(kind.text(), key.nodeId().toString()).orElseThrow());
  }

  /** Threat model: a signed-in browser cannot "act once it has expired". */
  @Test
  void actsInTheOperatorsNameUntilItExpires() throws Exception {
    mesh.wallMillis.set(EXPIRY_MILLIS - 1);
    assertThat(call(browser).isOk()).isTrue();
    propose(browser, List.of(TENANT));
    assertThat(mesh.store.snapshot().get("Tenant", "a").orElseThrow().author())
        .isEqualTo("operator:" + mesh.operator.nodeId());

    mesh.wallMillis.set(EXPIRY_MILLIS);
    assertRefused(browser, Status.Code.PERMISSION_DENIED, "run `rhizome console`");
  }

  @Test
  void endsWhenTheOperatorIsRevoked() throws Exception {
    Identity heir = Identity.generate();
    mesh.propose(mesh.operator, Proof.By.OPERATOR, enroll(EnrollmentKind.OPERATOR, heir));
    mesh.propose(
        heir,
        Proof.By.OPERATOR,
        revoke(EnrollmentKind.OPERATOR, mesh.operator).toArray(Change[]::new));

    assertRefused(browser, Status.Code.PERMISSION_DENIED, "no operator of this mesh signed");
  }

  /**
   * Threat model: a signed-in browser cannot "extend its grant". A signed-in browser cannot "act
   * once it is revoked".
   */
  @Test
  void endsAloneWhenItsKeyIsRevoked() throws Exception {
    propose(
        browser,
        List.of(
            Change.put(
                EnrollmentKind.REVOKED.key(browser.nodeId()),
                new RevokedBody("sign-in", "").text(),
                Change.ABSENT)));

    assertRefused(browser, Status.Code.PERMISSION_DENIED, "the sign-in was revoked");
    mesh.propose(mesh.operator, Proof.By.OPERATOR, TENANT);
  }

  @Test
  void writesNoHostsThatARenewalWouldSignButDeletesACertificate() throws Exception {
    ResourceKey certificate = NodeCertificate.key(mesh.first.nodeId());
    for (ResourceKey key : List.of(certificate, CertifiedHosts.key(mesh.first.nodeId()))) {
      assertThatThrownBy(() -> propose(browser, List.of(Change.put(key, "{}", Change.ANY))))
          .hasMessageContaining("cannot change " + key);
    }

    mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(certificate, "{}", Change.ANY));
    propose(browser, List.of(Change.delete(certificate, mesh.version(certificate))));
    assertThat(mesh.store.snapshot().resources()).doesNotContainKey(certificate);
  }

  @Test
  void aGrantServesNoOtherKeyMeshOrTime() throws Exception {
    assertRefused(Identity.generate(), Status.Code.UNAUTHENTICATED, "no operator");

    ByteBuffer.wrap(grant).putLong(EXPIRY_MILLIS + 1);
    assertRefused(browser, Status.Code.UNAUTHENTICATED, "no operator");

    grant = grantBy(mesh.operator, "another");
    assertRefused(browser, Status.Code.UNAUTHENTICATED, "no operator");
  }

  /** Threat model: a signed-in browser cannot "make another grant". */
  @Test
  void neitherADelegateNorANodeCanMakeAGrant() throws Exception {
    for (Identity signer : List.of(browser, mesh.first)) {
      grant = grantBy(signer, mesh.founding.mesh());
      assertRefused(browser, Status.Code.UNAUTHENTICATED, "no operator");
    }
  }

  /** Threat model: a signed-in browser cannot "add or revoke operators". */
  @Test
  void stopsAnUpgradeButChoosesNoRelease() throws Exception {
    ResourceKey upgrade = new ResourceKey("Upgrade", "mesh");
    for (Change change :
        List.of(Change.put(upgrade, "{}", Change.ANY), Change.delete(upgrade, Change.ANY))) {
      assertThatThrownBy(() -> propose(browser, List.of(change)))
          .hasMessageContaining("use the operator's key");
    }

    String stop =
        "{\"attempt\":1,\"upgrade\":\"%s\",\"verdict\":\"stop\"}".formatted("ab".repeat(32));
    propose(browser, List.of(Change.put(new ResourceKey("UpgradeStep", "mesh"), stop, Change.ANY)));
    assertThat(mesh.store.snapshot().get("UpgradeStep", "mesh")).isPresent();
  }

  @Test
  void finishesNoUpgrade() {
    String body = new RevokedBody("release-0.6", "").text();
    Change mark = Change.put(PolicySnapshot.UPGRADE_FINISHED, body, Change.ABSENT);

    assertThatThrownBy(() -> propose(browser, List.of(mark)))
        .hasMessageContaining("use the operator's key");
    assertThat(mesh.store.snapshot().resources()).doesNotContainKey(mark.key());
  }

  @Test
  void removesANodeButChangesNoOperatorAndEnrollsNoNodeItself() throws Exception {
    for (List<Change> changes :
        List.of(
            List.of(enroll(EnrollmentKind.OPERATOR, browser)),
            List.of(enroll(EnrollmentKind.NODE, browser)),
            revoke(EnrollmentKind.OPERATOR, mesh.operator))) {
      assertThatThrownBy(() -> propose(browser, changes))
          .hasMessageContaining("use the operator's key");
    }

    propose(browser, revoke(EnrollmentKind.NODE, mesh.second));
    assertThat(mesh.enrollments().revoked(mesh.second.nodeId())).isPresent();
  }

  /** Threat model: a signed-in browser cannot "sign models" or "recover policy". */
  @Test
  void isNoSignatureForManifestsAndRecoveries() throws Exception {
    assertThat(mesh.enrollments().verify(mesh.operator.nodeId(), CALL, sign(browser, CALL)))
        .isFalse();
  }
}
