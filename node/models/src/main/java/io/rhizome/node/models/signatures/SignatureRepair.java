// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.signatures;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.SlowingSchedule;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.store.SignedManifest;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the stored versions whose signature no longer counts, and asks their other holders for a
 * trusted signature. A node that was away during {@code model sign} thus needs no command. Does not
 * block.
 */
public final class SignatureRepair {
  private static final Logger log = LoggerFactory.getLogger(SignatureRepair.class);

  private final Models models;
  private final ModelSource source;
  private final Supplier<MembershipView> membership;
  private final Supplier<Enrollments> members;
  private final SlowingSchedule schedule = new SlowingSchedule();
  private int attempts;
  private List<SignedManifest> lastUntrusted;

  public SignatureRepair(
      Models models,
      ModelSource source,
      Supplier<MembershipView> membership,
      Supplier<Enrollments> members) {
    this.models = models;
    this.source = source;
    this.membership = membership;
    this.members = members;
    lastUntrusted = untrusted();
  }

  /** The versions that this node can neither load nor give to peers. Thread-safe. */
  List<SignedManifest> untrusted() {
    return models.manifests().stream().filter(stored -> !isTrusted(stored)).toList();
  }

  private boolean isTrusted(SignedManifest stored) {
    Enrollments now = members.get();
    NodeId signer = NodeId.of(stored.signer());
    return now.isOperator(signer) || now.trust().counts(signer, stored.id());
  }

  /** Asks one holder of each untrusted version, if that is due. Call it from one thread. */
  void tick(long nowNanos) {
    List<SignedManifest> untrusted = untrusted();
    // A later handover may keep a version that the last start could not load.
    List<SignedManifest> kept = lastUntrusted.stream().filter(this::isTrusted).toList();
    lastUntrusted = untrusted;
    if (!kept.isEmpty()) {
      var _ =
          models.replaceSignatures(
              kept.stream().flatMap(each -> models.manifest(each.id()).stream()).toList());
    }
    if (untrusted.isEmpty()) {
      schedule.restart();
      return;
    }
    if (!schedule.isDue(nowNanos)) {
      return;
    }
    boolean asked = false;
    for (SignedManifest stored : untrusted) {
      List<NodeId> holders = otherHolders(stored);
      if (!holders.isEmpty()) {
        ask(holders.get(attempts % holders.size()), stored);
        asked = true;
      }
    }
    if (asked) {
      attempts++;
      schedule.onAttempt(nowNanos);
    }
  }

  private List<NodeId> otherHolders(SignedManifest stored) {
    MembershipView view = membership.get();
    String id = stored.id().toString();
    return view.members().values().stream()
        .filter(peer -> peer.status().usable() && !peer.id().equals(view.self()))
        .filter(peer -> peer.state().models().stream().anyMatch(held -> held.manifest().equals(id)))
        .map(Member::id)
        .toList();
  }

  private void ask(NodeId holder, SignedManifest stored) {
    var _ =
        source
            .manifest(holder, stored.id())
            .thenCompose(signed -> models.replaceSignatures(List.of(signed)))
            .exceptionally(failure -> {
              // The holder has no trusted signature either, or is unreachable.
              log.debug("{} gave no signature of {}", holder.shortName(), stored, failure);
              return 0;
            });
  }
}
