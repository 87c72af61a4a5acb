// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LinkUsageServiceGrpc;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.node.mesh.gossip.MeteredUpdateThrottle;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.PeerCalls;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves and calls {@code rhizome.mesh.v1.LinkUsageService}. Thread-safe; does not block. */
public final class LinkUsageExchange extends LinkUsageServiceGrpc.LinkUsageServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(LinkUsageExchange.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Duration METERED_HEARTBEAT = Duration.ofMinutes(30);

  private final PeerCalls calls;
  private final MeteredUpdateThrottle updates;
  private final SiteAccounts accounts;

  public LinkUsageExchange(PeerCalls calls, MeteredUpdateThrottle updates, SiteAccounts accounts) {
    this.calls = calls;
    this.updates = updates;
    this.accounts = accounts;
  }

  @Override
  public void exchangeUsage(UsageCounts counts, StreamObserver<UsageCounts> observer) {
    accounts.merge(CallingPeer.KEY.get(), counts);
    observer.onNext(accounts.countsFor(CallingPeer.KEY.get()));
    observer.onCompleted();
  }

  /** Starts an exchange, unless this node has no counts for the peer. */
  public void startWith(NodeId peer) {
    UsageCounts counts = accounts.countsFor(peer);
    if (counts.getCountsCount() > 0) {
      updates.send(
          peer, "", accounts.percentsOfCaps(counts), METERED_HEARTBEAT, () -> call(peer, counts));
    }
  }

  private CompletableFuture<?> call(NodeId peer, UsageCounts counts) {
    return calls
        .call(
            peer, LinkUsageServiceGrpc.getExchangeUsageMethod(), counts, PeerCalls.within(TIMEOUT))
        .thenAccept(answer -> accounts.merge(peer, answer))
        .whenComplete((done, error) -> {
          if (error != null) {
            // The peer is unreachable. A later exchange carries the counts.
            log.debug("cannot exchange link usage: {}", error.toString());
          }
        });
  }
}
