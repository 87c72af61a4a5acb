// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.PinnedKeys;
import javax.net.ssl.SSLException;

/**
 * A TLS client that pins one key, as nodes do for their peers. Uses TLS 1.3 on BoringSSL, which
 * selects TLS_AES_128_GCM_SHA256 on processors with AES. Certificate names and dates are ignored.
 */
public final class PinnedTls {
  private PinnedTls() {}

  /** Returns a context that trusts only the key of the given node. */
  public static SslContext client(NodeId peer) throws SSLException {
    return builder(peer).build();
  }

  /** Like {@link #client(NodeId)}, with a client certificate. */
  public static SslContext client(NodeId peer, KeyFile own) throws SSLException {
    return builder(peer).keyManager(own.key(), own.certificate()).build();
  }

  private static SslContextBuilder builder(NodeId peer) {
    return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.OPENSSL)
        .protocols("TLSv1.3")
        .trustManager(PinnedKeys.only(peer));
  }
}
