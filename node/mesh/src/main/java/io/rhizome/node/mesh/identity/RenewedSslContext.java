// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A server TLS context that uses the latest certificate for each connection. Thread-safe. */
final class RenewedSslContext extends SslContext {
  private static final Logger log = LoggerFactory.getLogger(RenewedSslContext.class);

  private final Supplier<ShownCertificates> key;
  private final Factory factory;
  private volatile Built built;

  /** Builds the context for a certificate. */
  @FunctionalInterface
  interface Factory {
    SslContext of(ShownCertificates key) throws SSLException;
  }

  private record Built(ShownCertificates key, SslContext context) {}

  RenewedSslContext(Supplier<ShownCertificates> key, Factory factory) throws SSLException {
    this.key = key;
    this.factory = factory;
    ShownCertificates first = key.get();
    this.built = new Built(first, factory.of(first));
  }

  private SslContext current() {
    ShownCertificates latest = key.get();
    Built last = built;
    if (!last.key().equals(latest)) {
      try {
        last = new Built(latest, factory.of(latest));
      } catch (SSLException e) {
        log.warn("a new certificate cannot be used, the last one stays: {}", e.getMessage());
        last = new Built(latest, last.context());
      }
      built = last;
    }
    return last.context();
  }

  @Override
  public boolean isClient() {
    return false;
  }

  @Override
  public List<String> cipherSuites() {
    return current().cipherSuites();
  }

  @Override
  @SuppressWarnings("deprecation") // SslContext requires this method.
  public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
    return current().applicationProtocolNegotiator();
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator alloc) {
    return current().newEngine(alloc);
  }

  @Override
  public SSLEngine newEngine(ByteBufAllocator alloc, String host, int port) {
    return current().newEngine(alloc, host, port);
  }

  @Override
  public SSLSessionContext sessionContext() {
    return current().sessionContext();
  }
}
