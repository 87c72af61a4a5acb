// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.mesh.v1.ListEngineModelsRequest;
import io.rhizome.mesh.v1.ListEngineModelsResponse;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.store.Digest;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the engines of the whole mesh say about their models, such as sizes and dates. Gossip does
 * not carry this: a node asks the holders when a client wants a list, and a holder sends its list
 * only if it has changed. Thread-safe; does not block.
 */
public final class EngineDetails {
  /** After this time a client gets what is known. A later answer serves the next client. */
  private static final Duration WAIT = Duration.ofSeconds(2);

  /** Clients that ask within this time share one query of a holder. */
  private static final long FRESH_NANOS = 500_000_000L;

  private static final int MAX_HOLDERS = 64;

  private final AttachedEngines engines;
  private final Forwarder forwarder;
  private final Supplier<MembershipView> membership;
  private final NodeRuntime runtime;
  private final Map<NodeId, Holder> holders = new ConcurrentHashMap<>();

  EngineDetails(
      AttachedEngines engines,
      Forwarder forwarder,
      Supplier<MembershipView> membership,
      NodeRuntime runtime) {
    this.engines = engines;
    this.forwarder = forwarder;
    this.membership = membership;
    this.runtime = runtime;
  }

  /** Answers a peer's query. */
  public ListEngineModelsResponse answer(ListEngineModelsRequest request) {
    ListEngineModelsResponse.Builder list =
        ListEngineModelsResponse.newBuilder().addAllModels(engines.details());
    ByteString digest = ByteString.copyFrom(Digest.sha256(list.build().toByteArray()).bytes());
    return (digest.equals(request.getDigest()) ? list.clearModels() : list)
        .setDigest(digest)
        .build();
  }

  /** Returns the details by mesh name, as far as holders give them. The future never fails. */
  public CompletableFuture<Map<String, EngineModelInfo>> fetch() {
    return fetch(FRESH_NANOS);
  }

  /** Like {@link #fetch()}, but content with answers of this age. */
  public CompletableFuture<Map<String, EngineModelInfo>> fetch(long maxAgeNanos) {
    MembershipView members = membership.get();
    Map<String, NodeId> chosen = chooseHolders(members);
    List<NodeId> peers =
        chosen.values().stream()
            .filter(node -> !node.equals(members.self()))
            .distinct()
            .limit(MAX_HOLDERS)
            .toList();
    holders.keySet().retainAll(peers);
    return CompletableFuture.allOf(
            peers.stream()
                .map(peer -> holders.computeIfAbsent(peer, Holder::new).refresh(maxAgeNanos))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> collect(chosen, members.self()));
  }

  /** Picks one holder for each model: one that has it loaded, and of those this node. */
  private static Map<String, NodeId> chooseHolders(MembershipView members) {
    Map<String, NodeId> chosen = new TreeMap<>();
    List<Member> usable =
        members.members().values().stream()
            .filter(member -> member.status().usable())
            .sorted(Comparator.comparing(member -> !member.id().equals(members.self())))
            .toList();
    for (Residency.State state : List.of(Residency.State.READY, Residency.State.EVICTED)) {
      for (Member member : usable) {
        member.state().models().stream()
            .filter(held -> held.state() == state && EngineResidency.isEngineModel(held))
            .forEach(held -> chosen.putIfAbsent(held.model(), member.id()));
      }
    }
    return chosen;
  }

  private Map<String, EngineModelInfo> collect(Map<String, NodeId> chosen, NodeId self) {
    Map<NodeId, List<EngineModelInfo>> lists = new HashMap<>(Map.of(self, engines.details()));
    holders.forEach((node, holder) -> lists.put(node, holder.list.getModelsList()));
    Map<String, EngineModelInfo> details = new HashMap<>();
    lists.forEach((node, list) ->
        list.stream()
            .filter(info -> Objects.equals(node, chosen.get(info.getModel())))
            .forEach(info -> details.put(info.getModel(), info)));
    return details;
  }

  /** A peer and its latest list. */
  private final class Holder {
    private final NodeId node;
    private volatile ListEngineModelsResponse list = ListEngineModelsResponse.getDefaultInstance();
    private @Nullable Query query;

    /** The latest query, with the future for which clients wait. */
    private record Query(
        long sentNanos, CompletableFuture<?> ended, CompletableFuture<?> awaited) {}

    Holder(NodeId node) {
      this.node = node;
    }

    synchronized CompletableFuture<?> refresh(long maxAgeNanos) {
      long now = runtime.nanos();
      if (query == null || (query.ended().isDone() && now - query.sentNanos() >= maxAgeNanos)) {
        CompletableFuture<Void> ended =
            forwarder
                .listEngineModels(
                    node, ListEngineModelsRequest.newBuilder().setDigest(list.getDigest()).build())
                .thenAccept(next -> list = next.getDigest().equals(list.getDigest()) ? list : next)
                // The models of a silent node are listed with what is known of them.
                .exceptionally(failure -> null);
        query = new Query(now, ended, runtime.completeOnTimeout(ended.copy(), null, WAIT));
      }
      return query.awaited();
    }
  }
}
