// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The connection for one entry's probes. It is separate, so that no upload delays a probe. */
final class EntryLink implements AutoCloseable {
  private final NodeClient client;

  /**
   * The result of a probe.
   *
   * @param answer null unless the status is OK
   * @param local this machine's address; null unless a verified connection was made
   * @param remote the entry's address; null like {@code local}
   */
  record Result(
      Status status,
      @Nullable ListEntriesResponse answer,
      @Nullable InetAddress local,
      @Nullable InetAddress remote) {
    /** A refusal is an answer, too: the node is up, but the key may have expired. */
    boolean isAnswer() {
      return remote != null
          && switch (status.getCode()) {
            case OK, UNAUTHENTICATED, PERMISSION_DENIED, RESOURCE_EXHAUSTED -> true;
            default -> false;
          };
    }

    /** {@link NodeClient} reports an untrusted certificate with this code. */
    boolean isUntrusted() {
      return remote == null && status.getCode() == Status.Code.UNAUTHENTICATED;
    }
  }

  EntryLink(NodeAddress address, Credentials credentials) {
    client = new NodeClient(address, credentials);
  }

  /** Starts a probe without a deadline. Closing the link ends it. */
  void probe(ListEntriesRequest request, Consumer<Result> done) {
    ClientCall<ListEntriesRequest, ListEntriesResponse> call =
        client.channel().newCall(EntryServiceGrpc.getListEntriesMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          private @Nullable ListEntriesResponse answer;

          @Override
          public void onMessage(ListEntriesResponse message) {
            answer = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            done.accept(
                new Result(
                    status,
                    status.isOk() ? answer : null,
                    host(call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)),
                    host(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))));
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  private static @Nullable InetAddress host(@Nullable SocketAddress address) {
    return address instanceof InetSocketAddress socket ? socket.getAddress() : null;
  }

  @Override
  public void close() {
    client.close();
  }
}
