// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import java.io.IOException;
import java.math.BigInteger;
import org.bouncycastle.asn1.nist.NISTNamedCurves;
import org.bouncycastle.crypto.signers.PlainDSAEncoding;
import org.bouncycastle.crypto.signers.StandardDSAEncoding;

/** ECDSA signatures over P-256 as r and s, 32 bytes each (IEEE P1363), instead of DER. */
public final class PlainSignatures {
  /** The length of a signature. */
  public static final int BYTES = 64;

  private static final BigInteger ORDER = NISTNamedCurves.getByName("P-256").getN();

  private PlainSignatures() {}

  /** Converts a DER signature to the 64-byte form. */
  static byte[] ofDer(byte[] der) {
    try {
      BigInteger[] parts = StandardDSAEncoding.INSTANCE.decode(ORDER, der);
      return PlainDSAEncoding.INSTANCE.encode(ORDER, parts[0], parts[1]);
    } catch (IOException e) {
      throw new IllegalArgumentException("not a signature in DER", e);
    }
  }

  /** Converts a signature to DER; returns an empty array if it is malformed. */
  public static byte[] toDer(byte[] plain) {
    try {
      BigInteger[] parts = PlainDSAEncoding.INSTANCE.decode(ORDER, plain);
      return StandardDSAEncoding.INSTANCE.encode(ORDER, parts[0], parts[1]);
    } catch (IllegalArgumentException | IOException e) {
      return new byte[0];
    }
  }
}
