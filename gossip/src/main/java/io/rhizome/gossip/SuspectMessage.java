// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A member's report that another member failed its probe. The report is signed because declaring a
 * death takes several distinct sources.
 *
 * @param target the suspect
 * @param incarnation the suspected incarnation; later ones are unaffected
 * @param accuser the source of the suspicion
 * @param signature the source's signature over {@link #signedBytes()}, at most {@link
 *     SignedRecord#MAX_SIGNATURE_BYTES}
 */
public record SuspectMessage(NodeId target, long incarnation, NodeId accuser, Bytes signature) {
  private static final byte[] DOMAIN = "rhizome accusation 1".getBytes(StandardCharsets.US_ASCII);

  public SuspectMessage {
    if (signature.size() > SignedRecord.MAX_SIGNATURE_BYTES) {
      throw new IllegalArgumentException(
          "a signature has at most %d bytes, not %d"
              .formatted(SignedRecord.MAX_SIGNATURE_BYTES, signature.size()));
    }
  }

  static SuspectMessage sign(
      NodeId target, long incarnation, NodeId accuser, RecordAuthority authority) {
    byte[] content = signedBytes(target, incarnation, accuser);
    return new SuspectMessage(target, incarnation, accuser, Bytes.of(authority.sign(content)));
  }

  /** The bytes that the signature covers: a domain separator and all other fields. */
  public byte[] signedBytes() {
    return signedBytes(target, incarnation, accuser);
  }

  boolean isVerifiedBy(RecordAuthority authority) {
    return authority.verify(accuser, signedBytes(), signature.toArray());
  }

  private static byte[] signedBytes(NodeId target, long incarnation, NodeId accuser) {
    return ByteBuffer.allocate(DOMAIN.length + 2 * NodeId.BYTES + 8)
        .put(DOMAIN)
        .put(target.bytes())
        .putLong(incarnation)
        .put(accuser.bytes())
        .array();
  }
}
