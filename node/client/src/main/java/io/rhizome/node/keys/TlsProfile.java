// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.util.List;
import javax.net.ssl.SSLException;

/**
 * The TLS settings of all gRPC connections, for clients and servers. Uses BoringSSL if its native
 * library loads, otherwise the JDK.
 */
public final class TlsProfile {
  /** The only protocol version. */
  public static final String PROTOCOL = "TLSv1.3";

  /** Netty needs an in-memory key store, and the default type takes 0.1 s to encrypt. */
  public static final String KEY_STORE = "JKS";

  private static final List<String> CIPHERS = List.of("TLS_AES_128_GCM_SHA256");

  private TlsProfile() {}

  /** Adds these settings to a builder that has its keys and its trust manager, and builds. */
  public static SslContext build(SslContextBuilder builder) throws SSLException {
    SslProvider provider = OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
    return GrpcSslContexts.configure(builder, provider)
        .protocols(PROTOCOL)
        .ciphers(CIPHERS)
        .keyStoreType(KEY_STORE)
        .build();
  }
}
