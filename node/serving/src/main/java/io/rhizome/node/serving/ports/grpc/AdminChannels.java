// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.transport.Lane;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Channels to the administration services of any node: in process for this node, over the mesh port
 * for peers. REST routes call the gRPC services through them, so both APIs share logic and checks.
 * Thread-safe and non-blocking.
 */
public final class AdminChannels implements AutoCloseable {
  private final String name = InProcessServerBuilder.generateName();
  private final ManagedChannel local =
      InProcessChannelBuilder.forName(name).directExecutor().build();
  private final NodeId self;
  private final Peers peers;
  private volatile @Nullable Server server;

  /** The source of mesh channels. */
  @FunctionalInterface
  public interface Peers {
    /** Returns null if the node is not a usable member. */
    @Nullable Channel to(NodeId peer, Lane lane);
  }

  public AdminChannels(NodeId self, Peers peers) {
    this.self = self;
    this.peers = peers;
  }

  /** Starts this node's services. Call it once, before any channel is used. */
  public void serve(List<PublicService> services, OperatorProofs proofs, Executor blocking)
      throws IOException {
    InProcessServerBuilder builder = InProcessServerBuilder.forName(name).executor(blocking);
    for (PublicService service : services) {
      // The services for clients need a caller, which this channel does not have.
      if (service.permissions().isForOperators()) {
        builder.addService(
            ServerInterceptors.intercept(
                service.definition(), new AdminGuard(proofs, service.permissions())));
      }
    }
    server = builder.build().start();
  }

  /** Returns the channel to this node. The caller must have checked the client's permission. */
  public Channel local() {
    return local;
  }

  /** Returns the channel to a node. Throws the status {@code NOT_FOUND} unless it is usable. */
  public Channel to(NodeId node) {
    return to(node, Lane.CONTROL);
  }

  /** As {@link #to(NodeId)}, for another kind of traffic. */
  Channel to(NodeId node, Lane lane) {
    Channel channel = node.equals(self) ? local : peers.to(node, lane);
    if (channel == null) {
      throw Status.NOT_FOUND
          .withDescription("node %s is not a live member of this mesh".formatted(node.shortName()))
          .asRuntimeException();
    }
    return channel;
  }

  @Override
  public void close() {
    local.shutdownNow();
    Server started = server;
    if (started != null) {
      started.shutdownNow();
    }
  }
}
