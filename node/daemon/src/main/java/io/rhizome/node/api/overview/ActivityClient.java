// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ActivityServiceGrpc;
import io.rhizome.mesh.v1.GetActivityRequest;
import io.rhizome.node.api.AdminChannels;
import io.rhizome.node.api.LastResponse;
import io.rhizome.v1.NodeActivity;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Requests activity reports from nodes. Thread-safe and non-blocking. */
public final class ActivityClient {
  private static final long TIMEOUT_SECONDS = 2;
  private static final int MAX_REPORT_BYTES = 64 << 10;

  private final AdminChannels channels;
  private final Executor loop;

  /**
   * Creates a client.
   *
   * @param loop the event loop that makes all calls, so that they need only one connection per peer
   *     and are not cancelled with the call of the viewer that started them
   */
  public ActivityClient(AdminChannels channels, Executor loop) {
    this.channels = channels;
    this.loop = loop;
  }

  /** Returns a node's report, or fails with a gRPC status. */
  public CompletableFuture<NodeActivity> request(NodeId node) {
    return CompletableFuture.completedFuture(node).thenComposeAsync(this::call, loop);
  }

  private CompletableFuture<NodeActivity> call(NodeId node) {
    var stub =
        ActivityServiceGrpc.newStub(channels.to(node))
            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .withMaxInboundMessageSize(MAX_REPORT_BYTES);
    return LastResponse.of(stub::getActivity, GetActivityRequest.getDefaultInstance());
  }
}
