// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * The two certificates of a {@link MeshAuthority} with a scope. Neither is secret. Immutable.
 *
 * <p>If the key file cannot hold them, as in the Secret of the Helm chart, nodes keep them and pass
 * them on. Anyone can make another root for the CA's public key, so the CA's key signs the pair.
 *
 * @param issuing the certificate of the CA's key
 * @param root the certificate that clients trust
 */
record AuthorityChain(X509Certificate issuing, X509Certificate root) {
  private static final String SIGNATURE = "RHIZOME CA CHAIN SIGNATURE";

  /** Returns both certificates as PEM, in the order of a key file. */
  String pem() {
    return Pem.certificate(issuing) + Pem.certificate(root);
  }

  /** Returns {@link #pem}, followed by the CA's signature of it. */
  String signedBy(Identity authority) {
    return pem() + Pem.block(SIGNATURE, authority.sign(signedBytes()));
  }

  /** Reads the text of {@link #signedBy}; empty if it is damaged, or not signed by that CA. */
  static Optional<AuthorityChain> read(String text, Identity authority) {
    try {
      List<X509Certificate> certificates = Pem.certificates(text);
      Optional<byte[]> signature = Pem.find(SIGNATURE, text);
      if (certificates.size() != 2 || signature.isEmpty()) {
        return Optional.empty();
      }
      AuthorityChain chain = new AuthorityChain(certificates.get(0), certificates.get(1));
      Signature verifier = Signature.getInstance("SHA256withECDSA");
      verifier.initVerify(authority.publicKey());
      verifier.update(chain.signedBytes());
      return verifier.verify(signature.get()) ? Optional.of(chain) : Optional.empty();
    } catch (GeneralSecurityException | IllegalArgumentException damaged) {
      return Optional.empty();
    }
  }

  private byte[] signedBytes() {
    return (SIGNATURE + "\n" + pem()).getBytes(StandardCharsets.US_ASCII);
  }
}
