// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.RecallRequest;
import io.rhizome.mesh.v1.SightingList;
import io.rhizome.node.base.runtime.SlowingSchedule;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingMessages;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks peers about absent members, which they may have seen before this node joined or while it was
 * away. Asks one peer at a time, in turn, and ever more rarely while the answers bring no news.
 * Call it from one thread. Does not block.
 */
final class SightingInquiry {
  private static final Logger log = LoggerFactory.getLogger(SightingInquiry.class);

  /** The members of one request, which then has at most 40 KiB. */
  private static final int MAX_MEMBERS = 512;

  private final NodeId self;
  private final KnownMembers members;
  private final Predicate<NodeId> metered;
  private Predicate<NodeId> uninformed = peer -> false;
  private final BiFunction<NodeId, RecallRequest, CompletableFuture<SightingList>> call;
  private final SlowingSchedule schedule = new SlowingSchedule();
  private final Set<NodeId> asked = new HashSet<>();
  private int requests;

  SightingInquiry(
      NodeId self,
      KnownMembers members,
      Predicate<NodeId> metered,
      BiFunction<NodeId, RecallRequest, CompletableFuture<SightingList>> call) {
    this.self = self;
    this.members = members;
    this.metered = metered;
    this.call = call;
  }

  /** Leaves out the peers that cannot know more than this node. */
  void skip(Predicate<NodeId> peers) {
    uninformed = peers;
  }

  void tick(long nowNanos) {
    if (!schedule.isDue(nowNanos)) {
      return;
    }
    List<KnownMember> absent = members.absent();
    Optional<NodeId> peer = absent.isEmpty() ? Optional.empty() : nextPeer();
    if (peer.isEmpty()) {
      return;
    }
    schedule.onAttempt(nowNanos);
    var _ =
        call.apply(peer.get(), request(absent))
            .thenAccept(this::adopt)
            .exceptionally(failure -> {
              // The peer may be starting. Another is asked next.
              log.debug("{} gave no sightings", peer.get().shortName(), failure);
              return null;
            });
  }

  private void adopt(SightingList answer) {
    if (members.sightings().merge(SightingMessages.fromMessage(answer))) {
      schedule.restart();
    }
  }

  /** Chooses a peer that has not had its turn. The order differs from node to node. */
  private Optional<NodeId> nextPeer() {
    List<NodeId> peers =
        members.all().stream()
            .filter(member -> member.present() && !member.id().equals(self))
            .filter(member -> !uninformed.test(member.id()))
            .map(KnownMember::id)
            .toList();
    asked.retainAll(new HashSet<>(peers));
    if (asked.size() == peers.size()) {
      asked.clear();
    }
    Optional<NodeId> next =
        peers.stream()
            .filter(peer -> !asked.contains(peer))
            .min(
                Comparator.comparing(metered::test)
                    .thenComparingLong(peer -> peer.prefix() ^ self.prefix()));
    next.ifPresent(asked::add);
    return next;
  }

  private RecallRequest request(List<KnownMember> absent) {
    List<KnownMember> inTurn = new ArrayList<>(absent);
    Collections.rotate(inTurn, -MAX_MEMBERS * requests++);
    Map<NodeId, Sighting> seen = members.sightings().current();
    RecallRequest.Builder request = RecallRequest.newBuilder();
    for (KnownMember member : inTurn.subList(0, Math.min(MAX_MEMBERS, inTurn.size()))) {
      Sighting last = seen.get(member.id());
      request
          .addMembersBuilder()
          .setNodeId(member.id().toString())
          .setIncarnation(last == null ? 0 : last.incarnation())
          .setLastSeenMillis(member.lastSeenMillis());
    }
    return request.build();
  }
}
