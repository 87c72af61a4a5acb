// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.mesh.v1.CallBackRequest;
import io.rhizome.mesh.v1.CallBackResponse;
import io.rhizome.mesh.v1.LinkProbeRequest;
import io.rhizome.mesh.v1.LinkProbeResponse;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Shows the rate of links that carry only small messages, by asking for 8 kB now and then. The
 * first living node of a site does so for the site. A node that found a link thin also does, so
 * that it can withdraw its verdict. Links with a price or a cap are never probed, and of the links
 * that carry no calls, only a few are. Also calls back a peer whose operator runs {@code rhizome
 * doctor}.
 */
final class LinkProbes extends LinkProbeServiceGrpc.LinkProbeServiceImplBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final LinkProbeResponse PADDED =
      LinkProbeResponse.newBuilder().setPadding(ByteString.copyFrom(new byte[8_400])).build();

  /** Enough to find out that a site's own uplink is thin. */
  private static final int MAX_IDLE_LINKS = 3;

  private static final Duration DATAGRAM_TIME = Duration.ofSeconds(3);

  private final MeshChannels channels;
  private final Membership membership;
  private final Set<NodeId> callingBack = ConcurrentHashMap.newKeySet();
  private final PeerCalls calls;
  private final LinkProfiles links;
  private final Map<String, LinkProbeSchedule> schedules = new HashMap<>();
  private CompletableFuture<?> probe = CompletableFuture.completedFuture(PADDED);

  LinkProbes(MeshChannels channels, Membership membership) {
    this.channels = channels;
    this.membership = membership;
    calls = channels.calls(Lane.CONTROL);
    links = channels.links();
  }

  /**
   * The caller need not be a member, since its node may be stopped. It could advertise any address.
   */
  @Override
  public void callBack(CallBackRequest request, StreamObserver<CallBackResponse> observer) {
    NodeId caller = CallingPeer.KEY.get();
    Endpoint at;
    try {
      at = Endpoint.parse(request.getAddress());
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription("address: " + e.getMessage()).asException());
      return;
    }
    if (!at.host().matches("[\\w.:-]+")) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription("address has no valid host").asException());
      return;
    }
    if (!callingBack.add(caller)) {
      observer.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription("an earlier call back is still running")
              .asException());
      return;
    }
    CompletableFuture<Boolean> tcp = new CompletableFuture<>();
    NodeState there = new NodeState(at, at, new TreeMap<>(), List.of());
    channels.tryDirect(new Member(caller, Member.Status.ALIVE, 0, there, -1), tcp::complete);
    var _ =
        tcp.thenAcceptBoth(
            membership.pingByDatagram(caller, at, DATAGRAM_TIME),
            (connected, answered) -> {
              callingBack.remove(caller);
              observer.onNext(
                  CallBackResponse.newBuilder().setTcp(connected).setUdp(answered).build());
              observer.onCompleted();
            });
  }

  @Override
  public void probe(LinkProbeRequest request, StreamObserver<LinkProbeResponse> observer) {
    observer.onNext(PADDED);
    observer.onCompleted();
  }

  /** Starts a probe if one is due and none runs. Call from one thread; does not block. */
  void tick(long nowNanos, MembershipView view) {
    if (!probe.isDone()) {
      return;
    }
    LinkTraffic traffic = links.traffic();
    Map<String, NodeId> firstOfSite = new TreeMap<>();
    for (Member member : view.members().values()) {
      if (member.status() == Member.Status.ALIVE) {
        firstOfSite.putIfAbsent(traffic.siteOf(member.id()), member.id());
      }
    }
    boolean speaksForSite = Objects.equals(view.self(), firstOfSite.get(traffic.site()));
    schedules.keySet().retainAll(firstOfSite.keySet());
    Set<NodeId> idle = chooseIdleLinks(view.self(), firstOfSite.values());
    for (NodeId peer : firstOfSite.values()) {
      if (isDue(nowNanos, peer, speaksForSite, idle.contains(peer))) {
        probe =
            calls.call(
                peer,
                LinkProbeServiceGrpc.getProbeMethod(),
                LinkProbeRequest.getDefaultInstance(),
                PeerCalls.within(TIMEOUT));
        return;
      }
    }
  }

  /** Chooses the links that are probed without being used. Each node chooses others. */
  private Set<NodeId> chooseIdleLinks(NodeId self, Collection<NodeId> peers) {
    LinkTraffic traffic = links.traffic();
    return peers.stream()
        .filter(peer ->
            traffic.to(peer).isPresent()
                && !links.prices().isPriced(traffic.site(), traffic.siteOf(peer)))
        .filter(peer -> !(links.dialsOutOnly(self) && links.dialsOutOnly(peer)))
        .sorted(
            Comparator.comparing(links::dialsOutOnly)
                .thenComparingLong(peer -> peer.prefix() ^ self.prefix()))
        .limit(MAX_IDLE_LINKS)
        .collect(Collectors.toSet());
  }

  private boolean isDue(long nowNanos, NodeId peer, boolean speaksForSite, boolean evenIfIdle) {
    LinkTraffic.Counters counters = links.traffic().to(peer).orElse(null);
    if (counters == null || !(speaksForSite || counters.estimate().isThin())) {
      return false;
    }
    LinkProfile link = links.to(peer);
    if (link.priced()) {
      return false;
    }
    LinkProbeSchedule schedule =
        schedules.computeIfAbsent(links.traffic().siteOf(peer), site -> new LinkProbeSchedule());
    schedule.onUse(counters.requests().sum() + counters.background().callBytes());
    return (evenIfIdle || counters.estimate().isThin() || schedule.wasUsed())
        && schedule.takeTurn(nowNanos, link, counters.estimate().isInDoubt());
  }
}
