// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.node.policy.time.ExpiryClock;
import java.security.PublicKey;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Authorizes policy proposals by their proof. Thread-safe and non-blocking.
 *
 * <pre>
 * proof      may
 * OPERATOR   make any valid change, except removing the last operator or node
 * delegated  the same until it expires, except changing operators or enrolling a node itself
 * TOKEN      enroll one node, consuming one use: see {@link JoinRules}
 * NODE       bootstrap the mesh once, exactly as the initial nodes' files specify;
 *            leave, or replace its own key: see {@link SuccessionRules}
 * </pre>
 *
 * <p>A replay of a committed proposal also passes if it can have no further effect. The state
 * machine then returns the original result.
 */
public final class MeshRules implements ProposalGuard {
  private final String mesh;
  private final @Nullable Founding founding;
  private final ResourceCheck declared;
  private final LongSupplier wallMillis;

  /** Validates resources that are not of an {@link EnrollmentKind}. */
  @FunctionalInterface
  public interface ResourceCheck {
    /** Throws if the change is invalid. */
    void check(Change change) throws PolicyException;
  }

  /**
   * Creates the rules of a mesh.
   *
   * @param founding the expected bootstrap proposal; null on a node that joined later
   * @param declared validates all other kinds
   * @param wallMillis the wall clock in Unix milliseconds, used only for the expiry of tokens and
   *     delegations
   */
  public MeshRules(
      String mesh, @Nullable Founding founding, ResourceCheck declared, LongSupplier wallMillis) {
    this.mesh = mesh;
    this.founding = founding;
    this.declared = declared;
    this.wallMillis = wallMillis;
  }

  @Override
  public void check(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    if (!proposal.mesh().equals(mesh)) {
      throw denied("the proposal is for mesh %s, this is %s".formatted(proposal.mesh(), mesh));
    }
    try {
      if (proposal.isEndorsement()) {
        // The machine checks that it changes nothing, so resources of any release pass.
        checkOperator(policy, proposal);
        return;
      }
      if (isFounding(proposal)) {
        checkFounding(policy, proposal);
        return;
      }
      if (resource(policy, EnrollmentKind.FOUNDING.only()).isEmpty()) {
        throw new PolicyException(
            Code.NO_QUORUM, "the mesh is being founded; try again in a moment");
      }
      switch (proposal.proof().by()) {
        case OPERATOR -> checkOperator(policy, proposal);
        case NODE -> SuccessionRules.check(policy, proposal);
        case TOKEN -> JoinRules.check(policy, proposal, mesh, wallMillis.getAsLong());
      }
      for (Change change : proposal.changes()) {
        checkChange(policy, proposal, change);
      }
      EntryRules.check(policy, proposal);
    } catch (IllegalArgumentException e) {
      throw new PolicyException(Code.INVALID, String.valueOf(e.getMessage()), e);
    }
  }

  private static boolean isFounding(Proposal proposal) {
    return proposal.changes().stream()
        .anyMatch(change -> change.key().equals(EnrollmentKind.FOUNDING.only()));
  }

  private void checkFounding(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    Founding expected = founding;
    if (expected == null || !proposal.changes().equals(expected.changes())) {
      throw denied("this is not how the mesh is founded; the first nodes' files must be the same");
    }
    if (resource(policy, EnrollmentKind.FOUNDING.only()).isPresent()) {
      // A replay is harmless, because the change requires the resource to be absent.
      return;
    }
    requireSignature(Enrollments.of(expected.policy()), proposal);
  }

  private static void requireSignature(Enrollments first, Proposal proposal)
      throws PolicyException {
    Proof proof = proposal.proof();
    NodeId node = NodeId.parse(proof.subject());
    if (proof.by() != Proof.By.NODE
        || !first.isNode(node)
        || !first.verify(node, proposal.signedBytes().toArray(), proof.signature().toArray())) {
      throw denied("none of the first nodes signed the founding");
    }
  }

  private void checkOperator(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    ResourceKey key = EnrollmentKind.OPERATOR.key(NodeId.parse(proposal.proof().subject()));
    PublicKey operator =
        resource(policy, key).map(entry -> EntryBody.parse(key, entry.body()).key()).orElse(null);
    if (proposal.proof().by() != Proof.By.OPERATOR
        || operator == null
        || !signedByOperator(operator, proposal)) {
      throw denied("no operator of this mesh signed the proposal");
    }
    Delegation delegation = Delegation.in(proposal.proof().signature().toArray()).orElse(null);
    if (delegation != null) {
      if (resource(policy, EnrollmentKind.REVOKED.key(delegation.delegate())).isPresent()) {
        throw denied(Delegation.REVOKED);
      }
      Optional<String> expiry =
          delegation.expiry(
              ExpiryClock.nowMillis(wallMillis.getAsLong(), ExpiryClock.stampMillis(policy)));
      if (expiry.isPresent()) {
        throw denied(expiry.get());
      }
      requireDelegable(proposal);
    }
  }

  /** Verifies that an operator signed a proposal, itself or through a sign-in of any age. */
  public static boolean signedByOperator(PublicKey operator, Proposal proposal) {
    return Delegation.in(proposal.proof().signature().toArray())
        .map(delegation ->
            delegation.signs(
                proposal.signedBytes().toArray(),
                proposal.mesh(),
                (grant, signature) -> PublicKeys.verify(operator, grant, signature)))
        .orElseGet(() -> signedBy(operator, proposal));
  }

  /**
   * Refuses what a sign-in may not do. A delegate that could add an operator would outlast it. One
   * that could write the Upgrade could bring back any release that was ever signed, and one that
   * could write hosts, in a record or in a certificate, could have the CA sign them at a renewal.
   * Nor may it write the revocation that finishes an upgrade, because nobody can take that back.
   */
  public static void requireDelegable(Proposal proposal) throws PolicyException {
    for (Change change : proposal.changes()) {
      String kind = change.key().kind();
      if (kind.equals(EnrollmentKind.OPERATOR.text())
          || kind.equals(EnrollmentKind.PROTECTION.text())
          || kind.equals(Kind.UPGRADE.text())
          || kind.equals(CertifiedHosts.KIND)
          || change.key().equals(Origin.ENDORSEMENT)
          || (kind.equals(EnrollmentKind.REVOKED.text()) && !revokesNodeOrSigner(proposal, change))
          || (kind.equals(NodeCertificate.KIND) && change.body() != null)
          || (kind.equals(EnrollmentKind.NODE.text()) && change.body() != null)) {
        throw denied(
            "a sign-in to the console cannot change %s; use the operator's key"
                .formatted(change.key()));
      }
    }
  }

  /** A revocation cannot be deleted, so a sign-in could otherwise fill policy for good. */
  private static boolean revokesNodeOrSigner(Proposal proposal, Change revocation) {
    String id = revocation.key().name();
    return proposal.changes().stream()
            .anyMatch(change -> change.key().equals(EnrollmentKind.NODE.key(id)))
        || Delegation.in(proposal.proof().signature().toArray())
            .filter(delegation -> delegation.delegate().toString().equals(id))
            .isPresent();
  }

  /**
   * The operators of a protection are all the present ones. {@code MeshVerifier} checks the rest.
   */
  private static void checkProtection(PolicySnapshot policy, Change change, String body)
      throws PolicyException {
    if (policy.isProtected() || !change.key().equals(PolicySnapshot.PROTECTION)) {
      throw denied("a mesh is protected once");
    }
    EnrollmentJson.requireSame(
        change.key(), body, ProtectionBody.of(Enrollments.of(policy).operators()).text());
  }

  /** A finish from before a recovery already holds at the nodes, so policy must take it again. */
  private static void checkFinish(PolicySnapshot policy, Proposal proposal) throws PolicyException {
    Optional<String> obstacle = UpgradeStep.obstacleToFinish(policy);
    if (obstacle.isPresent()
        && !EpochStatement.isRecoveredBetween(proposal.basis(), policy.version())) {
      throw denied("the upgrade cannot be finished yet: " + obstacle.get());
    }
  }

  /** Verifies a proposal's signature with a key. */
  static boolean signedBy(PublicKey key, Proposal proposal) {
    return PublicKeys.verify(
        key, proposal.signedBytes().toArray(), proposal.proof().signature().toArray());
  }

  private void checkChange(PolicySnapshot policy, Proposal proposal, Change change)
      throws PolicyException {
    Optional<EnrollmentKind> kind = EnrollmentKind.of(change.key().kind());
    String body = change.body();
    if (kind.isEmpty()) {
      declared.check(change);
      if (UpgradeStep.undoesFinished(policy, change)) {
        throw denied(UpgradeStep.FINISHED);
      }
    } else if (body == null) {
      if (kind.get() == EnrollmentKind.MESH_KEY) {
        throw denied("there must be a mesh key; replace it with: `rhizome mesh rotate-key`");
      }
      if (kind.get() == EnrollmentKind.PROTECTION) {
        throw denied("the protection of a mesh cannot be deleted");
      }
    } else {
      switch (kind.get()) {
        case NODE, OPERATOR -> EntryRules.checkPut(policy, proposal, change.key(), body);
        case TOKEN ->
            EnrollmentJson.requireSame(
                change.key(), body, TokenBody.parse(change.key(), body).text());
        case REVOKED -> {
          EnrollmentJson.requireSame(
              change.key(), body, RevokedBody.parse(change.key(), body).text());
          if (change.key().equals(PolicySnapshot.UPGRADE_FINISHED)) {
            checkFinish(policy, proposal);
          }
        }
        case MESH_KEY -> {
          if (!change.key().equals(EnrollmentKind.MESH_KEY.only())) {
            throw denied("there is one mesh key: " + EnrollmentKind.MESH_KEY.only());
          }
          Bytes key = MeshKeyBody.parse(change.key(), body);
          EnrollmentJson.requireSame(change.key(), body, MeshKeyBody.of(key.toArray()));
        }
        case PROTECTION -> checkProtection(policy, change, body);
        case FOUNDING -> throw denied("a mesh is founded once");
      }
    }
  }

  static Optional<Resource> resource(PolicySnapshot policy, ResourceKey key) {
    return Optional.ofNullable(policy.resources().get(key));
  }

  static PolicyException denied(String why) {
    return new PolicyException(Code.DENIED, why);
  }
}
