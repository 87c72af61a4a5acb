// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

/** Decides whose models may be stored, relayed and run. Thread-safe; never blocks or throws. */
@FunctionalInterface
public interface Signers {
  /**
   * True if the key is trusted to sign models and made this signature over the message. False for
   * anything malformed.
   *
   * @param signer SHA-256 of the signer's public key, 32 bytes
   * @param message the manifest's {@link SignedManifest#signedBytes(Manifest, Digest)}
   * @param signature ECDSA P-256 with SHA-256, DER
   */
  boolean trusted(byte[] signer, byte[] message, byte[] signature);
}
