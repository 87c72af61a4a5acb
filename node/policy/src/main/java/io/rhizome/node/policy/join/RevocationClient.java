// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.GetMeshKeyRequest;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import java.util.Collection;
import java.util.function.BiConsumer;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks any enrolled node at given addresses whether this node is revoked. The call {@code
 * GetMeshKey} then fails with the reason. Thread-safe; does not block.
 */
public final class RevocationClient {
  private static final Logger log = LoggerFactory.getLogger(RevocationClient.class);

  private static final int MAX_ADDRESSES = 16;

  /** Marks a rejection as a revocation. The status description gives the reason. */
  private static final Metadata.Key<String> REVOKED =
      Metadata.Key.of("rhizome-revoked", Metadata.ASCII_STRING_MARSHALLER);

  private final AddressCalls calls;
  private final BiConsumer<Endpoint, String> revoked;

  /**
   * Creates the client.
   *
   * @param revoked receives the address and the unproven reason if a peer rejects this node as
   *     revoked
   */
  public RevocationClient(
      EventLoops loops, MeshTls tls, Tunnels tunnels, BiConsumer<Endpoint, String> revoked)
      throws SSLException {
    this.calls = new AddressCalls(loops, tls.clientOfAny(), tunnels);
    this.revoked = revoked;
  }

  /** Builds the error for a revoked caller. */
  static StatusRuntimeException revoked(String why) {
    Metadata trailers = new Metadata();
    trailers.put(REVOKED, "true");
    return Status.PERMISSION_DENIED.withDescription(why).asRuntimeException(trailers);
  }

  /** Asks at most {@value #MAX_ADDRESSES} of the addresses, one call each at a time. */
  public void ask(Collection<Endpoint> addresses) {
    addresses.stream().limit(MAX_ADDRESSES).forEach(this::ask);
  }

  private void ask(Endpoint address) {
    var _ =
        calls
            .call(
                address,
                JoinServiceGrpc.getGetMeshKeyMethod(),
                GetMeshKeyRequest.getDefaultInstance())
            .whenComplete((answer, error) -> {
              if (error == null) {
                return;
              }
              log.debug("{} did not confirm the admission: {}", address, error.getMessage());
              Metadata trailers = Status.trailersFromThrowable(error);
              String why = Status.fromThrowable(error).getDescription();
              if (trailers != null && trailers.containsKey(REVOKED) && why != null) {
                revoked.accept(address, why);
              }
            });
  }
}
