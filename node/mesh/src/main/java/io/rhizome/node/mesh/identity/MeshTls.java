// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.TlsProfile;
import io.rhizome.node.protocol.PinnedKeys;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;

/**
 * Mutual TLS 1.3 between nodes. Only keys count; names, dates and issuers in certificates are
 * ignored. Authorization happens per call, because a peer may be revoked while connected.
 * Thread-safe.
 */
public final class MeshTls {
  private static final char[] NO_PASSWORD = {};

  private static final String PEER = "rhizome.peer";
  private static final String NO_PEER = "rhizome.noPeer";

  private final Identity self;
  private final X509Certificate certificate;
  private final EnrolledMembers enrolled;

  public MeshTls(Identity self, EnrolledMembers enrolled) {
    this.self = self;
    this.certificate = self.certificate();
    this.enrolled = enrolled;
  }

  /** Creates the mesh port's context, which requires a client key. */
  public SslContext server() throws SSLException {
    return TlsProfile.build(
        SslContextBuilder.forServer(self.privateKey(), certificate)
            .clientAuth(ClientAuth.REQUIRE)
            .trustManager(PinnedKeys.ANY));
  }

  /**
   * Creates a client context pinned to one node's key. Reuse it for that peer, because it caches
   * sessions for fast reconnects.
   */
  public SslContext client(NodeId expected) throws SSLException {
    return client(PinnedKeys.only(expected));
  }

  /** Creates a client context that accepts any enrolled node. */
  public SslContext clientOfAny() throws SSLException {
    return client(PinnedKeys.where(enrolled::isNode, "node %s is not enrolled in this mesh"));
  }

  /**
   * Creates a client context that accepts any key. The caller must check it before it trusts an
   * answer.
   */
  public SslContext clientOfStrangers() throws SSLException {
    return client(PinnedKeys.ANY);
  }

  private SslContext client(PinnedKeys keys) throws SSLException {
    // Identity is the key, so the host name is not checked.
    return TlsProfile.build(
        SslContextBuilder.forClient()
            .keyManager(self.privateKey(), certificate)
            .trustManager(keys)
            .endpointIdentificationAlgorithm(null));
  }

  /**
   * Creates a public port's context, with optional client certificates.
   *
   * @param certificate supplies the key and chain for each new connection
   */
  public static SslContext publicServer(Supplier<ShownCertificates> certificate)
      throws SSLException {
    return new RenewedSslContext(
        certificate,
        now ->
            TlsProfile.build(
                serverWith(now).clientAuth(ClientAuth.OPTIONAL).trustManager(PinnedKeys.ANY)));
  }

  private static SslContextBuilder serverWith(ShownCertificates shown) {
    PrivateKeyEntry usual = shown.usual();
    return shown.equals(ShownCertificates.of(usual))
        ? SslContextBuilder.forServer(
            usual.getPrivateKey(), (X509Certificate[]) usual.getCertificateChain())
        : SslContextBuilder.forServer(new ServerNameKeys(shown));
  }

  /**
   * Creates a mutual TLS context for libraries that manage their own connections between nodes.
   * Only keys that match {@code accepted} pass the handshake.
   */
  public SSLContext among(Predicate<NodeId> accepted) {
    try {
      KeyStore keys = KeyStore.getInstance(TlsProfile.KEY_STORE);
      keys.load(null, null);
      keys.setKeyEntry("self", self.privateKey(), NO_PASSWORD, new Certificate[] {certificate});
      KeyManagerFactory managers =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      managers.init(keys, NO_PASSWORD);
      SSLContext context = SSLContext.getInstance(TlsProfile.PROTOCOL);
      PinnedKeys keysOfOthers = PinnedKeys.where(accepted, "node %s does not belong here");
      context.init(managers.getKeyManagers(), new TrustManager[] {keysOfOthers}, null);
      return context;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("every JDK has TLS 1.3", e);
    }
  }

  /** Returns the id of the peer's key, if the peer presented a certificate. */
  public static Optional<NodeId> optionalPeer(SSLSession session) {
    if (session.getValue(NO_PEER) != null) {
      return Optional.empty();
    }
    try {
      return Optional.of(peer(session));
    } catch (SSLPeerUnverifiedException e) {
      session.putValue(NO_PEER, NO_PEER);
      return Optional.empty();
    }
  }

  /** Returns the peer's public key; fails if it presented no certificate. */
  public static PublicKey peerKey(SSLSession session) throws SSLPeerUnverifiedException {
    return session.getPeerCertificates()[0].getPublicKey();
  }

  /** The node at the other end of this session; fails if no certificate was shown. */
  public static NodeId peer(SSLSession session) throws SSLPeerUnverifiedException {
    if (session.getValue(PEER) instanceof NodeId known) {
      return known;
    }
    NodeId peer = NodeId.ofPublicKey(peerKey(session).getEncoded());
    session.putValue(PEER, peer);
    return peer;
  }
}
