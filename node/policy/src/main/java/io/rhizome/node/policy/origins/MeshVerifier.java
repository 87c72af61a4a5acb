// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static io.rhizome.node.policy.origins.OriginSignatures.denied;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.origins.PolicyTransition.Side;
import io.rhizome.node.policy.resources.FleetSummary;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the policy that reaches one node. The node knows its mesh's protection from its roster,
 * its join or its own policy, and from then on accepts only what leads back to it. Thread-safe.
 *
 * <p>A recovery is an operator's order to take one node's policy, which may be older than others'.
 * The first state of an epoch is therefore verified without regard to the held one.
 */
public final class MeshVerifier implements PolicyVerifier {

  /** Keeps a false version below the start of a later epoch, so that a recovery mends it. */
  private static final long MAX_UNSIGNED_VERSIONS = EpochStatement.VERSIONS / 2;

  /** The links that the last operator of a chain needs for itself, a token, and nodes' keys. */
  private static final int RESERVED_LINKS = 16;

  /**
   * A roster without that comment implies a founding by this release. The node does not take the
   * other founding as well, because a hostile voter could then bind it to a false one for good.
   */
  private static final String ROSTER_ADVICE =
      "; if release 0.5 or 0.6 founded the mesh, add the line `# protect: true` to this node's roster.yaml, and restart it";

  private final String mesh;
  private final Supplier<Enrollments> known;
  private final LongSupplier epoch;
  private final FarNodeRule farNodes;
  private final BiConsumer<Optional<NodeId>, String> refusals;
  private volatile @Nullable Root root;

  private record Root(String body, OriginSignatures signatures) {}

  /**
   * Creates the verifier.
   *
   * @param known gives the node's membership, which may be ahead of its policy
   * @param epoch gives the number of the newest recovery that an operator is known to have signed
   * @param refusals receives each {@link #report}
   */
  public MeshVerifier(
      String mesh,
      Supplier<Enrollments> known,
      LongSupplier epoch,
      BiConsumer<Optional<NodeId>, String> refusals) {
    this(mesh, known, epoch, refusals, FarNodeRule.NONE);
  }

  /** Creates the verifier of a node that may be at a leaf. */
  public MeshVerifier(
      String mesh,
      Supplier<Enrollments> known,
      LongSupplier epoch,
      BiConsumer<Optional<NodeId>, String> refusals,
      FarNodeRule farNodes) {
    this.farNodes = farNodes;
    this.mesh = mesh;
    this.known = known;
    this.epoch = epoch;
    this.refusals = refusals;
  }

  /** Returns a verifier like this one that takes an epoch for the newest, and reports nothing. */
  public MeshVerifier inEpoch(long number) {
    return new MeshVerifier(mesh, known, () -> number, (sender, why) -> {}, farNodes);
  }

  /** Returns the check of single origins; empty if this node knows of no protection. */
  public Optional<OriginSignatures> signatures() {
    return Optional.ofNullable(protectionOf(known.get().policy())).map(this::signatures);
  }

  /** Returns whether the {@link OperatorStatements} of a policy prove the signer of an epoch. */
  public boolean proves(PolicyImage offered, EpochStatement order) {
    return order.mesh().equals(mesh)
        && signatures()
            .filter(check -> OperatorStatements.prove(order, known.get().trust(), offered, check))
            .isPresent();
  }

  private OriginSignatures signatures(String protection) {
    Root last = root;
    if (last == null || !last.body().equals(protection)) {
      last = new Root(protection, new OriginSignatures(mesh, ProtectionBody.parse(protection)));
      root = last;
    }
    return last.signatures();
  }

  private static @Nullable String protectionOf(PolicySnapshot policy) {
    Resource protection = policy.resources().get(PolicySnapshot.PROTECTION);
    return protection == null ? null : protection.body();
  }

  @Override
  public Optional<Origin> originOf(PolicyImage held, Proposal proposal) {
    String protection = protectionOf(held.snapshot());
    if (protection == null) {
      // Those who protect a mesh are its first operators, so they need no grant.
      boolean protects =
          proposal.changes().stream()
              .anyMatch(change -> change.key().equals(PolicySnapshot.PROTECTION));
      return protects || proposal.isEndorsement()
          ? Optional.of(new Origin(proposal, null))
          : Optional.empty();
    }
    Proof proof = proposal.proof();
    if (proof.by() == Proof.By.OPERATOR
        && signatures(protection)
            .protection()
            .operators()
            .containsKey(NodeId.parse(proof.subject()))) {
      return Optional.of(new Origin(proposal, null));
    }
    Origin grant = held.origins().get(OriginSignatures.signerKey(proof));
    // The uses of a token, and an operator's changes of its own entry, add nothing to the chain.
    while (grant != null
        && grant.grant() != null
        && grant.proposal().proof().author().equals(proof.author())) {
      grant = grant.grant();
    }
    if (grant != null
        && grant.change(OriginSignatures.signerKey(proof)).map(Change::body).isEmpty()) {
      throw new IllegalArgumentException(
          "its signer, %s, has been deleted".formatted(proof.author()));
    }
    Origin origin = new Origin(proposal, grant);
    if (origin.chain().size() > PolicyLimits.MAX_ORIGIN_LINKS - RESERVED_LINKS
        && proposal.changes().stream().anyMatch(MeshVerifier::enrollsOperator)
        && !proposal.isEndorsement()) {
      throw new IllegalArgumentException(
          "this key is at the end of a chain of %d operators; add the new one with an earlier operator's key or the recovery code"
              .formatted(origin.chain().size()));
    }
    return Optional.of(origin);
  }

  private static boolean enrollsOperator(Change change) {
    return change.body() != null && change.key().kind().equals(EnrollmentKind.OPERATOR.text());
  }

  @Override
  public boolean outlastsRecovery(Proposal proposal) {
    return RevokedCredentials.onlyRevokes(proposal);
  }

  @Override
  public void checkDecision(PolicyImage held, PolicyImage next) throws PolicyException {
    String protection = protectionOf(next.snapshot());
    if (protection == null && held.snapshot().isProtected()) {
      throw denied("the protection of a mesh cannot be deleted");
    }
    if (protection != null) {
      Side before = held.snapshot().isProtected() ? new Side(held, key -> false) : Side.NOTHING;
      check(protectionOf(held.snapshot()), protection, before, new Side(next, key -> false));
    }
  }

  private void check(@Nullable String first, String otherwise, Side held, Side next)
      throws PolicyException {
    try {
      new PolicyTransition(signatures(Objects.requireNonNullElse(first, otherwise)), held, next)
          .check();
    } catch (IllegalArgumentException e) {
      throw denied("policy is malformed: " + e.getMessage());
    }
  }

  @Override
  public void checkReceived(PolicyImage held, PolicyImage next) throws PolicyException {
    checkReceived(
        side(held, farNodes.lackedBy(held, next)), side(next, farNodes.droppedBy(held, next)));
  }

  private Side side(PolicyImage image, Predicate<ResourceKey> far) {
    boolean excerpt = image.snapshot().isExcerpt();
    PolicyExcerpt own = new PolicyExcerpt(farNodes.self());
    return new Side(image, key -> (excerpt && own.lacks(key)) || far.test(key));
  }

  /** Tests for the other leaves of a policy, among them the sites of offered enrollments. */
  Predicate<String> findFarSites(PolicyImage held, PolicyImage offered) {
    return farNodes.findFarSites(held, held, offered.snapshot().resources());
  }

  /**
   * Returns the members of a policy with their origins, as {@link #checkEnrollments} takes them.
   */
  public static PolicyImage enrollmentsOf(PolicyImage policy) {
    return policy.select(MeshVerifier::isEnrollment);
  }

  private static boolean isEnrollment(ResourceKey key) {
    return key.equals(PolicySnapshot.FLEET)
        || EnrollmentKind.of(key.kind()).filter(kind -> kind != EnrollmentKind.TOKEN).isPresent();
  }

  /** Checks the members that a peer offers to a node that cannot follow the voters yet. */
  public void checkEnrollments(PolicyImage held, PolicyImage offered) throws PolicyException {
    Predicate<ResourceKey> others = key -> !isEnrollment(key);
    checkReceived(
        new Side(enrollmentsOf(held), others.or(farNodes.lackedBy(held, offered))),
        new Side(enrollmentsOf(offered), others));
  }

  private void checkReceived(Side held, Side next) throws PolicyException {
    requireReadableSummary(next.image().snapshot());
    Enrollments members = known.get();
    String own = protectionOf(held.image().snapshot());
    String enrolled = protectionOf(members.policy());
    String offered = protectionOf(next.image().snapshot());
    if (offered == null) {
      if (own != null || enrolled != null) {
        throw denied("the mesh is protected, but this policy is not");
      }
      return;
    }
    long epochStart = epoch.getAsLong() * EpochStatement.VERSIONS;
    boolean recovered = held.version() < epochStart && epochStart <= next.version();
    boolean expected =
        (own == null && enrolled == null) || offered.equals(own) || offered.equals(enrolled);
    boolean hasOnlyRoster = members.policy().version() == 0;
    if (!expected && !((recovered || hasOnlyRoster) && isProtectedByKnownOperator(next, members))) {
      throw denied(
          "this policy leads back to other operators than the mesh's"
              + (hasOnlyRoster && members.policy().isUpgradeFinished() ? ROSTER_ADVICE : ""));
    }
    boolean continues = offered.equals(own) && !recovered && !held.image().origins().isEmpty();
    check(null, offered, continues ? held : Side.NOTHING, next);
    new PolicyTransition(signatures(offered), held, next).checkRecords();
    if (next.version() - epochStart > MAX_UNSIGNED_VERSIONS
        && next.version() - newestSignedBasis(next.image()) > MAX_UNSIGNED_VERSIONS) {
      throw denied("version %d is far beyond what any operator has seen".formatted(next.version()));
    }
  }

  private static void requireReadableSummary(PolicySnapshot policy) throws PolicyException {
    try {
      var _ = FleetSummary.in(policy);
    } catch (IllegalArgumentException e) {
      throw denied("the summary of the fleet is malformed: " + e.getMessage());
    }
  }

  /**
   * A recovery from a node that had missed the protection needs a new one. And a founding node that
   * has lost its state cannot know that an earlier release founded its mesh without protection.
   */
  private static boolean isProtectedByKnownOperator(Side next, Enrollments members) {
    Origin origin = next.origin(PolicySnapshot.PROTECTION);
    if (origin == null || origin.proposal().proof().by() != Proof.By.OPERATOR) {
      return false;
    }
    Proposal proposal = origin.proposal();
    return members.operators().stream()
        .anyMatch(operator ->
            members.verify(
                operator.id(),
                proposal.signedBytes().toArray(),
                proposal.proof().signature().toArray()));
  }

  private static long newestSignedBasis(PolicyImage image) {
    return image.origins().values().stream()
        .mapToLong(origin -> OriginAge.of(origin).basis())
        .max()
        .orElse(0);
  }

  @Override
  public void report(Optional<NodeId> sender, String why) {
    refusals.accept(sender, why);
  }
}
