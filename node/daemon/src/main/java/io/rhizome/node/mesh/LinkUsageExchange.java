// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LinkUsageServiceGrpc;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.node.sites.SiteAccounts;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves and calls {@code rhizome.mesh.v1.LinkUsageService}. Thread-safe; does not block. */
public final class LinkUsageExchange extends LinkUsageServiceGrpc.LinkUsageServiceImplBase {
  private static final Logger log = LoggerFactory.getLogger(LinkUsageExchange.class);
  private static final long TIMEOUT_SECONDS = 5;

  private final MeshChannels channels;
  private final SiteAccounts accounts;

  public LinkUsageExchange(MeshChannels channels, SiteAccounts accounts) {
    this.channels = channels;
    this.accounts = accounts;
  }

  @Override
  public void exchangeUsage(UsageCounts counts, StreamObserver<UsageCounts> observer) {
    accounts.merge(counts);
    observer.onNext(accounts.countsFor(CallingPeer.KEY.get()));
    observer.onCompleted();
  }

  /** Starts an exchange, unless this node has no counts for the peer. */
  public void startWith(NodeId peer) {
    UsageCounts counts = accounts.countsFor(peer);
    ManagedChannel channel = counts.getCountsCount() == 0 ? null : channels.to(peer);
    if (channel != null) {
      LinkUsageServiceGrpc.newStub(channel)
          .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .exchangeUsage(counts, new Receiver());
    }
  }

  private final class Receiver implements StreamObserver<UsageCounts> {
    @Override
    public void onNext(UsageCounts counts) {
      accounts.merge(counts);
    }

    @Override
    public void onError(Throwable error) {
      // The peer is unreachable or runs an older release. A later exchange carries the counts.
      log.debug("cannot exchange link usage: {}", error.toString());
    }

    @Override
    public void onCompleted() {}
  }
}
