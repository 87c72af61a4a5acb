// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ActivityServiceGrpc;
import io.rhizome.mesh.v1.GetActivityRequest;
import io.rhizome.node.mesh.PeerCalls;
import io.rhizome.v1.NodeActivity;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Requests activity reports from nodes. Thread-safe and non-blocking. */
public final class ActivityClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);
  private static final int MAX_REPORT_BYTES = 64 << 10;

  private final PeerCalls calls;
  private final Executor loop;
  private final NodeId self;
  private final Supplier<CompletableFuture<NodeActivity>> ownReport;

  /**
   * Creates a client.
   *
   * @param loop the event loop that makes all calls, so that they need only one connection per peer
   */
  public ActivityClient(
      PeerCalls calls,
      Executor loop,
      NodeId self,
      Supplier<CompletableFuture<NodeActivity>> ownReport) {
    this.calls = calls;
    this.loop = loop;
    this.self = self;
    this.ownReport = ownReport;
  }

  /** Returns a node's report, or fails as {@link PeerCalls#call} does. Always ends in time. */
  public CompletableFuture<NodeActivity> request(NodeId node) {
    return CompletableFuture.completedFuture(node).thenComposeAsync(this::call, loop);
  }

  private CompletableFuture<NodeActivity> call(NodeId node) {
    if (node.equals(self)) {
      return ownReport.get().orTimeout(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
    }
    return calls.call(
        node,
        ActivityServiceGrpc.getGetActivityMethod(),
        GetActivityRequest.getDefaultInstance(),
        PeerCalls.within(TIMEOUT).withMaxInboundMessageSize(MAX_REPORT_BYTES));
  }
}
