// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.sites;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LinkProbeRequest;
import io.rhizome.mesh.v1.LinkProbeResponse;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.mesh.link.LinkEstimate;
import io.rhizome.node.core.mesh.link.LinkProfile;
import io.rhizome.node.core.mesh.link.LinkTraffic;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Shows the rate of links that carry only small messages, by asking for 8 kB now and then. The
 * first living node of a site does so for the site. A node that found a link thin also does, so
 * that it can withdraw its verdict. Links with a price or a cap are never probed.
 */
final class LinkProbes extends LinkProbeServiceGrpc.LinkProbeServiceImplBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final LinkProbeResponse PADDED =
      LinkProbeResponse.newBuilder().setPadding(ByteString.copyFrom(new byte[8_400])).build();

  private final PeerCalls calls;
  private final LinkProfiles links;
  private final Map<String, LinkProbeSchedule> schedules = new HashMap<>();
  private CompletableFuture<?> probe = CompletableFuture.completedFuture(PADDED);

  LinkProbes(PeerCalls calls, LinkProfiles links) {
    this.calls = calls;
    this.links = links;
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
    Map<String, NodeId> firstOfSite = new HashMap<>();
    for (Member member : view.members().values()) {
      if (member.status() == Member.Status.ALIVE) {
        firstOfSite.putIfAbsent(traffic.siteOf(member.id()), member.id());
      }
    }
    boolean speaksForSite = Objects.equals(view.self(), firstOfSite.get(traffic.site()));
    for (NodeId peer : firstOfSite.values()) {
      if (isDue(nowNanos, peer, speaksForSite)) {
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

  private boolean isDue(long nowNanos, NodeId peer, boolean speaksForSite) {
    LinkEstimate own = links.traffic().to(peer).map(LinkTraffic.Counters::estimate).orElse(null);
    if (own == null || !(speaksForSite || own.isThin())) {
      return false;
    }
    LinkProfile link = links.to(peer);
    return !link.priced()
        && schedules
            .computeIfAbsent(links.traffic().siteOf(peer), site -> new LinkProbeSchedule())
            .takeTurn(nowNanos, link, own.isInDoubt());
  }
}
