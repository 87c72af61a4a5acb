// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.MeshConnection;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A gRPC channel whose calls go to the nearest entry that answers. Thread-safe. */
public final class RoamingChannel extends Channel implements MeshConnection {
  private static final Logger log = LoggerFactory.getLogger(RoamingChannel.class);

  private static final EntryTransport<NodeClient> GRPC =
      new EntryTransport<>() {
        @Override
        public boolean needsHttp() {
          return false;
        }

        @Override
        public NodeClient open(EntryPorts ports) {
          return new NodeClient(ports.grpc(), ports.credentials());
        }

        @Override
        public void close(NodeClient connection) {
          connection.close();
        }
      };

  private final String authority;
  private final EntryDriver<NodeClient> driver;

  /** Opens the channel. Blocks and throws like {@link EntryDriver#start}. */
  public RoamingChannel(NodeAddress seed, Credentials credentials, @Nullable Path state)
      throws IOException {
    authority = seed.endpoint().toString();
    driver = EntryDriver.start(seed, credentials, state, GRPC, log::info);
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    return new RoamingCall<>(driver, method, options);
  }

  @Override
  public String authority() {
    return authority;
  }

  @Override
  public Channel channel() {
    return this;
  }

  @Override
  public <T> T atOneNode(NodeCalls<T> calls) throws IOException, InterruptedException {
    Lease lease = new Lease();
    Runnable release = RoamingRequest.start(driver, lease);
    try {
      return calls.run(lease.node.get());
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    } finally {
      release.run();
    }
  }

  /** Holds an entry as a request does, so that it stays connected and is watched. */
  private static final class Lease implements RoamingRequest.Exchange<NodeClient> {
    final CompletableFuture<NodeClient> node = new CompletableFuture<>();

    @Override
    public void send(NodeClient connection, RoamingRequest<NodeClient>.Attempt attempt) {
      node.complete(connection);
    }

    @Override
    public boolean isBuffered() {
      return false;
    }

    @Override
    public boolean isRepeatable(List<String> unrepeatableModels) {
      return false;
    }

    @Override
    public void fail(RoamingRequest.Failure failure, String message) {
      node.completeExceptionally(Status.UNAVAILABLE.withDescription(message).asException());
    }
  }

  @Override
  public void close() {
    driver.close();
  }
}
