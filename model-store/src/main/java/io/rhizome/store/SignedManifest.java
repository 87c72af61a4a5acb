// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A manifest's canonical JSON with a detached signature over its digest. Immutable. Construction
 * does not verify the signature; {@link Signers} does.
 */
public final class SignedManifest {
  /** Length of a signer's name, the SHA-256 of its public key. */
  public static final int SIGNER_BYTES = 32;

  /** No DER signature of ECDSA P-256 is longer. */
  public static final int MAX_SIGNATURE_BYTES = 80;

  /** The name in the manifest of every release of Rhizome. */
  public static final String RELEASE_NAME = "rhizome.release";

  /** The engine in the manifest of every release. */
  public static final String RELEASE_ENGINE = "release";

  private static final byte[] CONTEXT = "rhizome-manifest-v1\0".getBytes(StandardCharsets.US_ASCII);

  private static final byte[] RELEASE_CONTEXT =
      "rhizome-release-v1\0".getBytes(StandardCharsets.US_ASCII);

  private final Digest id;
  private final Manifest manifest;
  private final byte[] canonicalJson;
  private final byte[] signer;
  private final byte[] signature;

  /**
   * Copies its arguments.
   *
   * @param manifest the parsed form of {@code canonicalJson}
   * @param canonicalJson the manifest's canonical JSON (RFC 8785)
   * @param signer SHA-256 of the signer's public key (DER, SubjectPublicKeyInfo), 32 bytes
   * @param signature ECDSA P-256 with SHA-256, DER, over {@link #signedBytes}; 1 to 80 bytes
   */
  public SignedManifest(Manifest manifest, byte[] canonicalJson, byte[] signer, byte[] signature) {
    if (signer.length != SIGNER_BYTES) {
      throw new IllegalArgumentException("signer has 32 bytes, not " + signer.length);
    }
    if (signature.length < 1 || signature.length > MAX_SIGNATURE_BYTES) {
      throw new IllegalArgumentException("signature has 1 to 80 bytes, not " + signature.length);
    }
    this.id = Digest.sha256(canonicalJson);
    this.manifest = manifest;
    this.canonicalJson = canonicalJson.clone();
    this.signer = signer.clone();
    this.signature = signature.clone();
  }

  /** Returns the bytes to sign for a model's id. Their signature is never valid for a release. */
  public static byte[] signedBytes(Digest id) {
    return signedBytes(CONTEXT, id);
  }

  /** Returns the bytes to sign for the manifest of a model or a release, which has this id. */
  public static byte[] signedBytes(Manifest manifest, Digest id) {
    return signedBytes(
        manifest.name().equals(RELEASE_NAME) && manifest.engine().equals(RELEASE_ENGINE)
            ? RELEASE_CONTEXT
            : CONTEXT,
        id);
  }

  /** Returns the bytes to sign for a release's id. */
  public static byte[] signedBytesOfRelease(Digest id) {
    return signedBytes(RELEASE_CONTEXT, id);
  }

  /** Returns the id with which the signed bytes of a manifest end. Pads a shorter message. */
  public static Digest idIn(byte[] signedBytes) {
    int start = Math.max(0, signedBytes.length - Digest.BYTES);
    return Digest.of(Arrays.copyOfRange(signedBytes, start, start + Digest.BYTES));
  }

  private static byte[] signedBytes(byte[] context, Digest id) {
    byte[] message = Arrays.copyOf(context, context.length + Digest.BYTES);
    System.arraycopy(id.bytes(), 0, message, context.length, Digest.BYTES);
    return message;
  }

  /** The version's id: the SHA-256 of the canonical JSON. */
  public Digest id() {
    return id;
  }

  /** The parsed manifest. */
  public Manifest manifest() {
    return manifest;
  }

  /** The sort key among the model's versions. */
  public ModelVersion version() {
    return new ModelVersion(manifest.version(), id);
  }

  /** A copy of the canonical JSON. */
  public byte[] canonicalJson() {
    return canonicalJson.clone();
  }

  /** A copy of the signer's 32 bytes. */
  public byte[] signer() {
    return signer.clone();
  }

  /** A copy of the DER signature. */
  public byte[] signature() {
    return signature.clone();
  }

  /** True if a trusted key made the signature. */
  public boolean trustedBy(Signers signers) {
    return signers.trusted(signer(), signedBytes(manifest, id), signature());
  }

  /** Name, version and short id, for messages. */
  @Override
  public String toString() {
    return manifest.name() + " version " + manifest.version() + " (" + id.shortName() + ")";
  }
}
