// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LiveNode;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.mesh.v1.LiveRequest;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.NodeActivity;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Asks nodes for live reports over the mesh.
 *
 * @param loop the event loop that makes all calls, so that they need only one connection per peer
 */
record LiveCalls(
    PeerCalls calls,
    Executor loop,
    NodeId self,
    Supplier<CompletableFuture<LiveReport>> own,
    NodeRuntime runtime)
    implements LiveReports.Source {
  private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

  /** Leaves a site's owner the time to wait for its nodes. */
  private static final Duration SITE_TIMEOUT = Duration.ofSeconds(4);

  private static final int MAX_NODE_BYTES = 1 << 20;
  private static final int MAX_SITE_BYTES = 16 << 20;

  @Override
  public CompletableFuture<LiveReport> ofNode(ReportingNode node) {
    if (node.id().equals(self)) {
      return runtime.orTimeout(
          CompletableFuture.completedFuture(self).thenCompose(same -> own.get()), NODE_TIMEOUT);
    }
    return call(
        node,
        RollupServiceGrpc.getGetLiveMethod(),
        LiveRequest.getDefaultInstance(),
        NODE_TIMEOUT,
        MAX_NODE_BYTES);
  }

  @Override
  public CompletableFuture<LiveReport> ofSite(ReportingNode owner, boolean waitForAll) {
    LiveRequest request =
        LiveRequest.newBuilder().setWholeSite(true).setWaitForAll(waitForAll).build();
    return call(owner, RollupServiceGrpc.getGetLiveMethod(), request, SITE_TIMEOUT, MAX_SITE_BYTES);
  }

  static LiveReport.Builder withActivity(NodeId node, NodeActivity activity) {
    return LiveReport.newBuilder()
        .addNodes(
            LiveNode.newBuilder().setId(ByteString.copyFrom(node.bytes())).setActivity(activity));
  }

  private <Q, R> CompletableFuture<R> call(
      ReportingNode node,
      MethodDescriptor<Q, R> method,
      Q request,
      Duration timeout,
      int maxBytes) {
    return CompletableFuture.completedFuture(node.id())
        .thenComposeAsync(
            peer ->
                calls.call(
                    peer,
                    method,
                    request,
                    PeerCalls.within(timeout)
                        .withOption(MeshChannels.IMPATIENT, true)
                        .withMaxInboundMessageSize(maxBytes)),
            loop);
  }
}
