// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.gossip.NodeId;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Trusts a certificate by its public key alone. TLS proves that the peer holds the private key, so
 * all other fields are ignored.
 */
public final class PinnedKeys extends X509ExtendedTrustManager {
  /** Accepts every key. Authorization happens later. */
  public static final PinnedKeys ANY = new PinnedKeys(peer -> true, "");

  private final Predicate<NodeId> accepted;
  private final String refusal;

  private PinnedKeys(Predicate<NodeId> accepted, String refusal) {
    this.accepted = accepted;
    this.refusal = refusal;
  }

  /** Accepts that node's key. */
  public static PinnedKeys only(NodeId expected) {
    return new PinnedKeys(
        expected::equals, "expected node " + expected.shortName() + " there, found %s");
  }

  /**
   * Accepts the nodes that match a predicate, evaluated at each handshake.
   *
   * @param refusal the error for other nodes, with {@code %s} for the node's short id
   */
  public static PinnedKeys where(Predicate<NodeId> accepted, String refusal) {
    return new PinnedKeys(accepted, refusal);
  }

  private void check(X509Certificate[] chain) throws CertificateException {
    if (chain.length == 0) {
      throw new CertificateException("the peer presented no certificate");
    }
    NodeId peer = NodeId.ofPublicKey(chain[0].getPublicKey().getEncoded());
    if (!accepted.test(peer)) {
      throw new CertificateException(refusal.formatted(peer.shortName()));
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
