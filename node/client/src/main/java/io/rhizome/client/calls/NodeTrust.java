// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.HostNames;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies a node's public port by its key, or by a certificate that a trusted CA issued for the
 * host. If the address pins a key, only that key is accepted. If a certain node is expected, the
 * certificates of all other nodes are refused, whatever hosts they name.
 *
 * <p>Without trust anchors, any node on loopback is accepted, as it would be over plain text.
 */
final class NodeTrust extends X509ExtendedTrustManager {
  private final NodeAddress address;
  private final KnownMesh known;
  private final Set<NodeId> keys;
  private volatile @Nullable NodeId presentedKey;

  NodeTrust(NodeAddress address, KnownMesh known) {
    this.address = address;
    this.known = known;
    this.keys = known.keys();
  }

  /** Returns whether the server presented this key in the last handshake. */
  boolean presented(NodeId key) {
    NodeId last = presentedKey;
    return last != null && last.equals(key);
  }

  private void check(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    NodeId key = NodeId.ofPublicKey(chain[0].getPublicKey().getEncoded());
    presentedKey = key;
    NodeId expected = address.key();
    if (expected == null ? keys.contains(key) : expected.equals(key)) {
      return;
    }
    if (expected != null) {
      throw new CertificateException(
          "%s has the key %s, not %s: it is another node, or has a certificate of its own (api.certificate)"
              .formatted(address.endpoint(), key, expected));
    }
    NodeId wanted = known.node();
    if (wanted != null && isOfNode(chain[0], key)) {
      throw new CertificateException(anotherNode(address, key, wanted));
    }
    if (known.isEmpty() && NodeAddress.isLoopback(address.endpoint().host())) {
      return;
    }
    Path authority = known.authority();
    String why = refusal(authority, chain, authType, engine);
    if (why == null || (authority != null && refusal(null, chain, authType, engine) == null)) {
      return;
    }
    String pinned = "--node tls://" + address.endpoint() + "#" + key;
    throw new CertificateException(
        chain[0].getSubjectAlternativeNames() == null
            ? "%s presents a certificate without host names, as the mesh port does; commands use the gRPC port, by default %d"
                .formatted(address.endpoint(), NodeAddress.PORT)
            : "%s presents an untrusted certificate%s; name the mesh's certificate authority with --ca ca.pem, or check that %s is the id in the node's log, and connect with: %s"
                .formatted(address.endpoint(), why, key, pinned));
  }

  /** Tells a node's certificate, which names its key, from one set with {@code api.certificate}. */
  private static boolean isOfNode(X509Certificate certificate, NodeId key)
      throws CertificateException {
    var names = certificate.getSubjectAlternativeNames();
    return names == null
        || names.stream()
            .anyMatch(
                name -> name.contains(key.toString()) || name.contains(HostNames.stableName(key)));
  }

  /** Describes that the wrong node answered. */
  static String anotherNode(NodeAddress address, NodeId found, NodeId expected) {
    return "%s is node %s, not %s, whose public port cannot be reached from here; --on reaches it through another node, if both are up and run this release"
        .formatted(address.endpoint(), found.shortName(), expected.shortName());
  }

  /** Returns the reason why the chain fails validation against the CA, or null if it is valid. */
  private static @Nullable String refusal(
      @Nullable Path authority, X509Certificate[] chain, String authType, SSLEngine engine) {
    try {
      authority(authority).checkServerTrusted(chain, authType, engine);
      return null;
    } catch (CertificateException e) {
      // Only an unknown issuer has a cause, and its message does not help users.
      return e.getCause() == null ? ": " + e.getMessage() : "";
    }
  }

  /** The authorities of a PEM file or, without one, those that this machine trusts. */
  private static X509ExtendedTrustManager authority(@Nullable Path file) {
    try {
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(file == null ? null : store(file));
      for (TrustManager manager : factory.getTrustManagers()) {
        if (manager instanceof X509ExtendedTrustManager found) {
          return found;
        }
      }
      throw new IllegalStateException("this JDK has no X.509 trust manager");
    } catch (GeneralSecurityException | IOException e) {
      throw new ConfigException("--ca: %s: %s".formatted(file, e.getMessage()), e);
    }
  }

  private static KeyStore store(Path file) throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream in = Files.newInputStream(file)) {
      int number = 0;
      for (Certificate certificate :
          CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca-" + number++, certificate);
      }
    }
    return store;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, authType, engine);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType) {
    throw new IllegalStateException("host verification requires an SSLEngine");
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket) {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType) {
    throw new IllegalStateException("this trust manager verifies servers only");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket) {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine) {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
