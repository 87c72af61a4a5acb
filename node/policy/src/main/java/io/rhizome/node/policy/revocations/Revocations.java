// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.origins.OriginSignatures;
import io.rhizome.node.policy.origins.RevokedCredentials;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's {@link RevocationSet}, and applies it to the node's members. The set gains the
 * revocations in policy, and those that peers, operators and files bring. It stays empty in a mesh
 * that is not protected. Thread-safe; blocks only where a method says so.
 */
public final class Revocations {
  private static final Logger log = LoggerFactory.getLogger(Revocations.class);

  private final PolicyEnrolledMembers enrolled;
  private final Supplier<Optional<OriginSignatures>> signatures;
  private final LongSupplier wallMillis;
  private final Executor blocking;
  private final List<Consumer<Source>> listeners = new CopyOnWriteArrayList<>();

  /** Its lock is held while revocations are judged or written, and is taken before this one's. */
  private final RevocationFiles files;

  /** The revocations from policy that are not in the files yet. The copy of policy has them. */
  private final List<Origin> unsaved = new ArrayList<>();

  private volatile RevocationSet set = new RevocationSet();
  private volatile Supplier<PolicyImage> policy = () -> PolicyImage.EMPTY;

  /** The way by which the set has grown. */
  public enum Source {
    /** The voters are sending the same to all nodes. */
    POLICY,
    OTHER
  }

  /** The fate of a revocation that the voters have not committed. */
  enum Outcome {
    REFUSED,
    SAVED,
    /** It holds until the node stops, and is written once the disk takes it. */
    UNSAVED
  }

  /**
   * Reads the stored revocations, and applies them. Blocks.
   *
   * @param directory the directory of policy
   * @param signatures gives the check of origins; empty while the mesh is not protected
   */
  public Revocations(
      StateDirectory directory,
      PolicyEnrolledMembers enrolled,
      Supplier<Optional<OriginSignatures>> signatures,
      LongSupplier wallMillis,
      Executor blocking)
      throws IOException {
    this.enrolled = enrolled;
    this.signatures = signatures;
    this.wallMillis = wallMillis;
    this.blocking = blocking;
    files = new RevocationFiles(directory);
    files.load().forEach(set::add);
    enrolled.filterBy(members -> set.applyTo(members));
  }

  /**
   * Collects the revocations of a store from now on. Call it before the members watch the store, so
   * that they never enroll the successor of a revoked node.
   */
  public void follow(PolicyStore store) {
    policy = store::image;
    long version = store.snapshot().version();
    collect();
    enrolled.filterAgain();
    var _ =
        store.watch(
            version,
            new PolicyWatcher() {
              @Override
              public void onRecord(PolicyRecord record) {
                Origin origin = record.origin();
                if (origin != null && !RevokedCredentials.of(origin.proposal()).isEmpty()) {
                  collect();
                }
              }

              @Override
              public void onSnapshot(PolicySnapshot now) {
                collect();
              }
            });
  }

  /** Reads the origins of resources and tombstones, because those of records may be unverified. */
  private void collect() {
    PolicyImage image = policy.get();
    Set<Origin> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
    List<Origin> found =
        image.origins().values().stream()
            .filter(distinct::add)
            .filter(set::lacks)
            .sorted(Comparator.comparingLong(origin -> origin.proposal().basis()))
            .toList();
    RevocationSet before = set;
    synchronized (this) {
      unsaved.addAll(publish(found));
    }
    if (set == before) {
      return;
    }
    blocking.execute(this::saveCollected);
    // Members that are behind this policy get it next, and would otherwise change twice.
    if (enrolled.current().policy().version() >= image.snapshot().version()) {
      enrolled.filterAgain();
    }
    listeners.forEach(listener -> listener.accept(Source.POLICY));
  }

  /** Returns the origins that were new. */
  private synchronized List<Origin> publish(List<Origin> origins) {
    PolicyImage image = policy.get();
    if (origins.isEmpty() && set.newSuccessors(image).isEmpty()) {
      return List.of();
    }
    RevocationSet next = set.copy();
    List<Origin> added = origins.stream().filter(next::add).toList();
    next.addSuccessors(next.newSuccessors(image));
    set = next;
    return added;
  }

  private void saveCollected() {
    synchronized (files) {
      List<Origin> due;
      synchronized (this) {
        due = List.copyOf(unsaved);
        unsaved.clear();
      }
      var _ = files.append(due);
    }
  }

  /** Returns the revocations as they are now. */
  public RevocationSet current() {
    return set;
  }

  /** Returns whether an API key or a join token has been deleted for good. */
  public boolean isDeleted(ResourceKey credential) {
    return set.has(credential);
  }

  /** Adds a listener for the growth of the set. It must not block. */
  public void onGrowth(Consumer<Source> listener) {
    listeners.add(listener);
  }

  /**
   * Encodes all revocations for {@link #merge} at another node, the oldest first.
   *
   * @param withMeshKeys false to leave out those that were signed together with a mesh key, if the
   *     reader may be no member
   */
  public List<byte[]> encode(boolean withMeshKeys) {
    return set.origins().stream()
        .filter(origin -> withMeshKeys || origin.chain().stream().noneMatch(Revocations::hasKey))
        .map(PolicyCodec::encode)
        .toList();
  }

  private static boolean hasKey(Origin link) {
    return link.change(EnrollmentKind.MESH_KEY.only()).isPresent();
  }

  /**
   * Takes the revocations that are new and valid, in the given order, and skips all others. They
   * are on disk before they apply, unless the disk fails. Blocks.
   *
   * @param encoded origins from any source, as {@link PolicyCodec#encode(Origin)} writes them
   * @return the number that was taken
   */
  public int merge(List<byte[]> encoded) {
    List<Origin> origins = new ArrayList<>();
    for (byte[] each : encoded) {
      try {
        origins.add(PolicyCodec.origin(each));
      } catch (IllegalArgumentException e) {
        log.debug("a revocation is malformed: {}", e.getMessage());
      }
    }
    return take(origins).count();
  }

  /** Takes a revocation that an operator has sent to this node. Blocks. */
  Outcome hold(Origin origin) {
    Taken taken = take(List.of(origin));
    if (set.lacks(origin)) {
      return Outcome.REFUSED;
    }
    return taken.saved() ? Outcome.SAVED : Outcome.UNSAVED;
  }

  private record Taken(int count, boolean saved) {}

  private Taken take(List<Origin> offered) {
    List<Origin> accepted;
    boolean saved;
    synchronized (files) {
      accepted = selectValid(offered);
      if (accepted.isEmpty()) {
        return new Taken(0, true);
      }
      saveCollected();
      saved = files.append(accepted);
      var _ = publish(accepted);
    }
    // A new node may get the mesh's old revocations just before its first policy.
    if (policy.get().snapshot().version() > 0) {
      log.info("took {} revocation(s) that this node's policy did not have", accepted.size());
    }
    enrolled.filterAgain();
    listeners.forEach(listener -> listener.accept(Source.OTHER));
    return new Taken(accepted.size(), saved);
  }

  private List<Origin> selectValid(List<Origin> offered) {
    OriginSignatures check = signatures.get().orElse(null);
    if (check == null || offered.stream().noneMatch(set::lacks)) {
      return List.of();
    }
    return new RevocationRules(set.copy(), enrolled.current())
        .addValid(offered, check, nowMillis());
  }

  private long nowMillis() {
    return ExpiryClock.nowMillis(
        wallMillis.getAsLong(), ExpiryClock.stampMillis(policy.get().snapshot()));
  }

  /** Returns a test for the revocations that peers refuse, because their sign-in has expired. */
  public Predicate<Origin> expired() {
    long nowMillis = nowMillis();
    return origin -> RevocationRules.expiry(origin.proposal(), nowMillis).isPresent();
  }

  /** Refuses a proposal that is signed with a revoked credential, or that would revive one. */
  public void check(Proposal proposal) throws PolicyException {
    try {
      new RevocationRules(set, enrolled.current()).checkProposal(policy.get(), proposal);
    } catch (IllegalArgumentException e) {
      throw new PolicyException(PolicyException.Code.INVALID, String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Encodes the revocation of a node for that node. Empty if there is none, or if it would tell the
   * node a mesh key. Only the founding's may pass, which the node has signed for.
   */
  public Optional<byte[]> proofFor(NodeId node) {
    return set.revocationOf(node.toString())
        .or(() -> Optional.ofNullable(policy.get().origins().get(EnrollmentKind.REVOKED.key(node))))
        .filter(origin ->
            origin.chain().stream()
                .filter(Revocations::hasKey)
                .allMatch(link -> link.proposal().proof().by() == Proof.By.NODE))
        .map(PolicyCodec::encode);
  }

  /**
   * Verifies a peer's report that this node is revoked. The signature may be that of a sign-in
   * which has expired, because the node may have been off since.
   *
   * @param proof the result of the peer's {@link #proofFor}, or no bytes
   * @return the message for this node's user; empty if the report is not believed
   */
  public Optional<String> verifyReport(NodeId self, byte[] proof) {
    try {
      Origin origin = PolicyCodec.origin(proof);
      new RevocationRules(set, enrolled.current())
          .requireSigned(origin, signatures.get().orElseThrow());
      RevocationSet alone = new RevocationSet();
      alone.add(origin);
      alone.addSuccessors(alone.newSuccessors(policy.get()));
      return Enrollments.of(alone.applyTo(PolicySnapshot.EMPTY)).revocation(self);
    } catch (PolicyException | IllegalArgumentException e) {
      log.debug("a peer calls this node revoked without proof: {}", e.getMessage());
      return Optional.empty();
    }
  }
}
