// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.WithdrawCopiesRequest;
import io.rhizome.mesh.v1.WithdrawCopiesResponse;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.placement.CopyMarks.Mark;
import io.rhizome.node.models.placement.MissedWithdrawals.Withdrawal;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an operator's unload and removal stick under a Placement that only protects. Placement does
 * not bring the version back to this node. If no pinned copy is left, the copies that placement
 * made on other nodes go as well, before the operation ends. A holder that is away is told when it
 * is back. Thread-safe; does not wait for peers.
 */
final class CopyWithdrawal {
  private static final Logger log = LoggerFactory.getLogger(CopyWithdrawal.class);

  private final Models models;
  private final LivePlacementPolicy policy;
  private final CopyMarks marks;
  private final MissedWithdrawals missed;
  private final Supplier<MembershipView> membership;
  private final PlacementPeers peers;
  private final Executor blocking;

  /**
   * The reach of a withdrawal.
   *
   * @param keepsInUse true for a peer's copy that keeps its version from being withdrawn
   * @param remembered the versions that are withdrawn later from holders that miss it now
   */
  private record Reach(
      Predicate<Replica> keepsInUse, boolean deleteFiles, List<VersionKey> remembered) {}

  CopyWithdrawal(
      Models models,
      LivePlacementPolicy policy,
      CopyMarks marks,
      MissedWithdrawals missed,
      Supplier<MembershipView> membership,
      PlacementPeers peers,
      Executor blocking) {
    this.models = models;
    this.policy = policy;
    this.marks = marks;
    this.missed = missed;
    this.membership = membership;
    this.peers = peers;
    this.blocking = blocking;
  }

  /**
   * Returns an operator's unload and removal.
   *
   * @param findHolders makes a leaf see the other leaves, whose copies count and are withdrawn too
   */
  Models.Removals byHand(Supplier<CompletableFuture<Void>> findHolders) {
    return new Models.Removals(after(findHolders, this::unload), after(findHolders, this::remove));
  }

  private BiFunction<String, Long, CompletableFuture<Integer>> after(
      Supplier<CompletableFuture<Void>> findHolders,
      BiFunction<String, Long, CompletableFuture<Integer>> operation) {
    return (model, version) -> {
      if (!policy.hasStandbys(model)) {
        return operation.apply(model, version);
      }
      CompletableFuture<Void> found = findHolders.get();
      return found.isDone()
          ? operation.apply(model, version)
          : found.thenComposeAsync(none -> operation.apply(model, version), blocking);
    };
  }

  /** Unloads a version, or all for 0, and completes with the number that this node served. */
  CompletableFuture<Integer> unload(String model, long version) {
    List<Residency> own = held(model, version);
    if (!policy.hasStandbys(model) || own.isEmpty()) {
      return models
          .acts()
          .onUnloading(model, Set.of(version), NameVersions.Reach.THIS_NODE)
          .thenCompose(moved -> models.unload(model, version));
    }
    // The unload of a mere standby ends nothing that other nodes serve.
    List<VersionKey> leading = keys(own.stream().filter(this::isPinnedOrLoaded));
    List<VersionKey> all = keys(own.stream());
    Reach reach = reachOfUnload(leading);
    // Standbys go first, or requests would load them. The second pass sees the unloads that ran on
    // other nodes at the same time.
    return findUnused(model, leading, reach)
        .thenCompose(
            unused -> moveName(model, unused).thenCompose(moved -> tellPeers(model, unused, reach)))
        .thenCompose(ended ->
            models.acts().onUnloading(model, Set.of(version), NameVersions.Reach.THIS_NODE))
        .thenComposeAsync(
            moved -> {
              marks.reconcile(models);
              return models.unload(model, version);
            },
            blocking)
        .thenComposeAsync(count -> decline(model, all, reach).thenApply(done -> count), blocking);
  }

  private static Reach reachOfUnload(List<VersionKey> leading) {
    Predicate<Replica> keepsInUse =
        copy -> copy.state().isServed() && (copy.pinned() || !leading.contains(copy.key()));
    return new Reach(keepsInUse, false, leading);
  }

  /** Finds the versions that {@link #unload} would withdraw from other nodes now. */
  CompletableFuture<List<Long>> previewUnload(String model, long version) {
    List<VersionKey> leading =
        policy.hasStandbys(model)
            ? keys(held(model, version).stream().filter(this::isPinnedOrLoaded))
            : List.of();
    return findUnused(model, leading, reachOfUnload(leading))
        .thenApply(unused -> unused.stream().map(VersionKey::version).toList());
  }

  /** Takes requests off the versions whose copies are about to go from all nodes. */
  private CompletableFuture<Boolean> moveName(String model, List<VersionKey> unused) {
    Set<Long> versions = unused.stream().map(VersionKey::version).collect(Collectors.toSet());
    return models.acts().onUnloading(model, versions, NameVersions.Reach.PRESENT_NODES);
  }

  /** Deletes a version, or all for 0, and completes with the number that this node had. */
  CompletableFuture<Integer> remove(String model, long version) {
    if (!policy.hasStandbys(model)) {
      return models.remove(model, version);
    }
    List<VersionKey> gone = new ArrayList<>(keys(held(model, version).stream()));
    return models
        .remove(model, version)
        .thenComposeAsync(
            count -> {
              // The number stays if only an overruled manifest was deleted.
              gone.removeAll(keys(held(model, version).stream()));
              return decline(model, gone, new Reach(copy -> copy.state().isServed(), true, gone))
                  .thenApply(done -> count);
            },
            blocking);
  }

  /** Repeats the withdrawals that a node missed, once it is back. Call it periodically. Blocks. */
  void repeatMissed() {
    for (Withdrawal due : missed.tick()) {
      VersionKey key = due.key();
      boolean deleteFiles = due.deleteFiles();
      boolean usedHere =
          held(key.model(), key.version()).stream()
              .filter(held -> held.state().isServed())
              .anyMatch(held -> deleteFiles || models.isPinned(Digest.parse(held.manifest())));
      if (usedHere || !policy.hasStandbys(key.model())) {
        continue;
      }
      Predicate<Replica> keepsInUse =
          copy -> copy.state().isServed() && (deleteFiles || copy.pinned());
      // Placement may have copied the returned node's version to this one.
      var _ =
          withdraw(key.model(), List.of(key), new Reach(keepsInUse, deleteFiles, List.of()))
              .thenCompose(ended -> withdrawOwn(request(key.model(), ended, deleteFiles)))
              .whenComplete((done, error) -> {
                if (error != null) {
                  log.debug("{} is not withdrawn yet", key, error);
                }
              });
    }
  }

  /** Keeps versions off this node for as long as other nodes keep them. */
  private CompletableFuture<Void> decline(String model, List<VersionKey> keys, Reach reach) {
    marks.add(Mark.DECLINED, keys);
    return withdraw(model, keys, reach)
        .thenAcceptAsync(
            ended -> {
              marks.hold(ended);
              marks.remove(Mark.DECLINED, ended);
            },
            blocking);
  }

  /**
   * Withdraws the versions of which no peer has a copy that keeps them in use.
   *
   * @return the withdrawn versions; after a deletion, only those that no peer has any more
   */
  private CompletableFuture<List<VersionKey>> withdraw(
      String model, List<VersionKey> keys, Reach reach) {
    return findUnused(model, keys, reach).thenCompose(unused -> tellPeers(model, unused, reach));
  }

  private CompletableFuture<List<VersionKey>> findUnused(
      String model, List<VersionKey> keys, Reach reach) {
    List<Member> holders =
        usablePeers().filter(peer -> !keys.isEmpty() && advertises(peer, model)).toList();
    return answers(holders.stream().map(peer -> peers.reportOf(peer.id())).toList())
        .thenApply(reports -> {
          List<VersionKey> unused = new ArrayList<>(keys);
          reports.stream()
              .flatMap(report -> report.replicas().stream())
              .filter(reach.keepsInUse())
              .forEach(copy -> unused.remove(copy.key()));
          return unused;
        });
  }

  /** Tells every peer, because any of them may be about to fetch a copy. */
  private CompletableFuture<List<VersionKey>> tellPeers(
      String model, List<VersionKey> keys, Reach reach) {
    if (keys.isEmpty()) {
      return CompletableFuture.completedFuture(keys);
    }
    WithdrawCopiesRequest request = request(model, keys, reach.deleteFiles());
    Map<NodeId, CompletableFuture<WithdrawCopiesResponse>> calls = new HashMap<>();
    usablePeers().forEach(peer -> calls.put(peer.id(), peers.withdraw(peer.id(), request)));
    return answers(List.copyOf(calls.values()))
        .thenApplyAsync(
            answers -> {
              calls.values().removeIf(call -> !call.isCompletedExceptionally());
              missed.add(
                  keys.stream()
                      .filter(reach.remembered()::contains)
                      .map(key -> new Withdrawal(key, reach.deleteFiles()))
                      .toList(),
                  calls.keySet());
              return keys.stream()
                  .filter(key ->
                      !reach.deleteFiles()
                          || answers.stream()
                              .noneMatch(answer -> answer.getHeldList().contains(key.version())))
                  .toList();
            },
            blocking);
  }

  private static WithdrawCopiesRequest request(
      String model, List<VersionKey> keys, boolean deleteFiles) {
    return WithdrawCopiesRequest.newBuilder()
        .setModel(model)
        .addAllVersions(keys.stream().map(VersionKey::version).toList())
        .setDeleteFiles(deleteFiles)
        .build();
  }

  /**
   * Withdraws this node's copies for a peer. A peer without the right to the model only learns
   * which versions stay: its own copy never counted, so no standby depends on it.
   */
  CompletableFuture<WithdrawCopiesResponse> onRequest(
      WithdrawCopiesRequest request, NodeRights caller) {
    return withdrawOwn(
        caller.allowsModel(request.getModel())
            ? request
            : request.toBuilder().clearVersions().build());
  }

  /** Withdraws this node's copies. Pinned copies stay. */
  private CompletableFuture<WithdrawCopiesResponse> withdrawOwn(WithdrawCopiesRequest request) {
    String model = request.getModel();
    List<VersionKey> keys =
        request.getVersionsList().stream()
            .filter(version -> version > 0 && policy.hasStandbys(model))
            .limit(CopyMarks.MAX_MARKS)
            .map(version -> new VersionKey(model, version))
            .toList();
    CompletableFuture<?> done =
        CompletableFuture.runAsync(
            () -> {
              marks.hold(keys);
              marks.reconcile(models);
              marks.remove(Mark.DECLINED, keys);
            },
            blocking);
    for (VersionKey key : keys) {
      done = done.thenCompose(before -> release(key, request.getDeleteFiles()));
    }
    return done.thenApply(all ->
        WithdrawCopiesResponse.newBuilder()
            .addAllHeld(held(model, 0).stream().map(Residency::version).toList())
            .build());
  }

  private CompletableFuture<?> release(VersionKey key, boolean deleteFiles) {
    return models
        .release(key.model(), key.version(), false)
        .thenCompose(released ->
            deleteFiles && marks.has(Mark.SPARE, key)
                ? models.remove(key.model(), key.version())
                : CompletableFuture.completedFuture(0))
        .exceptionally(error -> {
          // Most nodes do not have the version.
          log.debug("{} is not withdrawn: {}", key, error.getMessage());
          return 0;
        });
  }

  /** Collects the answers of peers. A peer that fails counts as lost. */
  private static <T> CompletableFuture<List<T>> answers(List<CompletableFuture<T>> calls) {
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
        .handle((all, error) ->
            calls.stream()
                .filter(call -> !call.isCompletedExceptionally())
                .map(CompletableFuture::join)
                .toList());
  }

  private Stream<Member> usablePeers() {
    MembershipView members = membership.get();
    return members.members().values().stream()
        .filter(member -> member.status().usable() && !member.id().equals(members.self()));
  }

  private static boolean advertises(Member peer, String model) {
    return peer.state().models().stream().anyMatch(held -> held.model().equals(model));
  }

  private List<Residency> held(String model, long version) {
    return models.resident().stream()
        .filter(held -> held.model().equals(model) && (version == 0 || held.version() == version))
        .toList();
  }

  private boolean isPinnedOrLoaded(Residency held) {
    return held.state() == Residency.State.READY
        || (held.state().isServed() && models.isPinned(Digest.parse(held.manifest())));
  }

  private static List<VersionKey> keys(Stream<Residency> copies) {
    return copies.map(held -> new VersionKey(held.model(), held.version())).distinct().toList();
  }
}
