// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.members.EnrollmentSource;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.store.Digest;
import java.security.PublicKey;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The current membership according to this node's policy and revocations. Thread-safe and
 * non-blocking.
 */
public final class PolicyEnrolledMembers implements EnrolledMembers, EnrollmentSource {
  private final List<Consumer<Enrollments>> listeners = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> upgradeFinished = new CompletableFuture<>();
  private volatile Enrollments current;
  private UnaryOperator<PolicySnapshot> filter = policy -> policy;

  /** Starts from the saved membership. */
  public PolicyEnrolledMembers(Enrollments known) {
    this.current = known;
    noteFinishedUpgrade(known);
  }

  /** Returns the current membership. */
  @Override
  public Enrollments current() {
    return current;
  }

  /** Adds a listener, which runs on the policy watcher's thread and must not block. */
  public void onChange(Consumer<Enrollments> listener) {
    listeners.add(listener);
  }

  /**
   * Returns whether the mesh has given up release 0.6, by {@code rhizome upgrade finish} or from
   * its founding. Until then, a node writes only what 0.6 reads or safely ignores. Once true, it
   * stays true.
   */
  @Override
  public boolean isUpgradeFinished() {
    return upgradeFinished.isDone();
  }

  /** Runs an action once {@link #isUpgradeFinished}, which may be at once. It must not block. */
  public void onUpgradeFinished(Runnable action) {
    var _ = upgradeFinished.thenRun(action);
  }

  private void noteFinishedUpgrade(Enrollments members) {
    if (members.isUpgradeFinished()) {
      upgradeFinished.complete(null);
    }
  }

  /** Starts watching a policy store. */
  public void watchPolicy(PolicyStore store) {
    var _ = PolicyWatcher.ofKinds(store, kind -> EnrollmentKind.of(kind).isPresent(), this::adopt);
  }

  /**
   * Applies a snapshot from a voter, unless it is older than the saved membership, as at startup.
   */
  public synchronized void adopt(PolicySnapshot policy) {
    PolicySnapshot held = current.policy();
    boolean mayBeNewCut = policy.lacksFarNodes() || held.lacksFarNodes();
    if (policy.version() < held.version()
        || (policy.version() == held.version() && !mayBeNewCut)
        || !policy.resources().containsKey(EnrollmentKind.FOUNDING.only())) {
      return;
    }
    Enrollments next = current.after(filter.apply(policy));
    if (!next.policy().equals(held)) {
      publish(next);
    }
  }

  /**
   * Sets a filter that applies the revocations which a policy lacks, and returns the same instance
   * if there are none.
   */
  public synchronized void filterBy(UnaryOperator<PolicySnapshot> revocations) {
    filter = revocations;
    filterAgain();
  }

  /** Applies revocations that the filter has gained. */
  @SuppressWarnings("ReferenceEquality") // See filterBy.
  public synchronized void filterAgain() {
    PolicySnapshot filtered = filter.apply(current.policy());
    if (filtered != current.policy()) {
      publish(current.after(filtered));
    }
  }

  /** Replaces the enrollments that were learned from peers. The caller has verified them. */
  public synchronized void setLearned(List<Resource> entries) {
    Enrollments next = current.withLearned(entries);
    if (next.policy().lacksFarNodes()) {
      publish(next);
    } else {
      current = next;
    }
  }

  private void publish(Enrollments next) {
    current = next;
    noteFinishedUpgrade(next);
    listeners.forEach(listener -> listener.accept(next));
  }

  @Override
  public void watch(Runnable listener) {
    onChange(enrollments -> listener.run());
  }

  @Override
  public boolean isNode(NodeId id) {
    return current.isNode(id);
  }

  @Override
  public boolean isOperator(NodeId id) {
    return current.isOperator(id);
  }

  @Override
  public Optional<String> name(NodeId node) {
    return current.name(node);
  }

  @Override
  public Optional<PublicKey> publicKey(NodeId node) {
    return current.publicKey(node);
  }

  @Override
  public SortedMap<String, String> labels(NodeId node) {
    return current.labels(node);
  }

  @Override
  public NodeRights rights(NodeId node) {
    return current.rights(node);
  }

  @Override
  public boolean verify(NodeId signer, byte[] message, byte[] signature) {
    return current.verify(signer, message, signature);
  }

  @Override
  public boolean trusts(NodeId signer, Digest subject, byte[] message, byte[] signature) {
    return current.trusts(signer, subject, message, signature);
  }
}
