// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A member's report that another member failed its probe. The report is signed because declaring a
 * death takes several distinct sources.
 *
 * @param target the suspect
 * @param incarnation the suspected incarnation; later ones are unaffected
 * @param source the source of the suspicion
 * @param signature the source's signature over {@link #signedBytes()}, at most {@link
 *     SignedRecord#MAX_SIGNATURE_BYTES}
 */
public record SuspectMessage(NodeId target, long incarnation, NodeId source, Bytes signature) {
  private static final byte[] DOMAIN = "rhizome accusation 1".getBytes(StandardCharsets.US_ASCII);

  public SuspectMessage {
    if (signature.size() > SignedRecord.MAX_SIGNATURE_BYTES) {
      throw new IllegalArgumentException(
          "a signature has at most %d bytes, not %d"
              .formatted(SignedRecord.MAX_SIGNATURE_BYTES, signature.size()));
    }
  }

  public static SuspectMessage sign(
      NodeId target, long incarnation, NodeId source, RecordAuthority authority) {
    byte[] content = signedBytes(target, incarnation, source);
    return new SuspectMessage(target, incarnation, source, Bytes.of(authority.sign(content)));
  }

  /** The bytes that the signature covers: a domain separator and all other fields. */
  public byte[] signedBytes() {
    return signedBytes(target, incarnation, source);
  }

  public boolean isVerifiedBy(RecordAuthority authority) {
    return authority.verify(source, signedBytes(), signature.toArray());
  }

  private static byte[] signedBytes(NodeId target, long incarnation, NodeId source) {
    return ByteBuffer.allocate(DOMAIN.length + 2 * NodeId.BYTES + 8)
        .put(DOMAIN)
        .put(target.bytes())
        .putLong(incarnation)
        .put(source.bytes())
        .array();
  }
}
