// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A piece of a node's state, signed by that node so that any member can forward but not alter it.
 *
 * @param owner the signing node
 * @param key the record's key
 * @param version higher wins, also across restarts, since the upper 32 bits are the boot epoch; the
 *     incarnation for {@code ALIVE} and {@code LEAVE}, otherwise unique per owner
 * @param value the content, at most {@link #MAX_VALUE_BYTES}
 * @param signature the owner's signature over {@link #signedBytes()}, at most {@link
 *     #MAX_SIGNATURE_BYTES}
 */
public record SignedRecord(
    NodeId owner, RecordKey key, long version, Bytes value, Bytes signature) {
  /** Longest value. */
  public static final int MAX_VALUE_BYTES = 700;

  /** Longest signature. */
  public static final int MAX_SIGNATURE_BYTES = 80;

  private static final byte[] DOMAIN = "rhizome record 1".getBytes(StandardCharsets.US_ASCII);

  /** Size of the signed bytes without the domain separator, model name and value. */
  private static final int FIXED_BYTES = NodeId.BYTES + 1 + 1 + 8 + 8 + 2;

  public SignedRecord {
    if (value.size() > MAX_VALUE_BYTES) {
      throw new IllegalArgumentException(
          "a record's value has at most " + MAX_VALUE_BYTES + " bytes, not " + value.size());
    }
    if (signature.size() > MAX_SIGNATURE_BYTES) {
      throw new IllegalArgumentException(
          "a signature has at most " + MAX_SIGNATURE_BYTES + " bytes, not " + signature.size());
    }
  }

  static SignedRecord sign(
      NodeId owner, RecordKey key, long version, Bytes value, RecordAuthority authority) {
    byte[] content = signedBytes(owner, key, version, value);
    return new SignedRecord(owner, key, version, value, Bytes.of(authority.sign(content)));
  }

  /** The bytes that the signature covers: a domain separator and all other fields. */
  public byte[] signedBytes() {
    return signedBytes(owner, key, version, value);
  }

  public boolean isVerifiedBy(RecordAuthority authority) {
    return authority.verify(owner, signedBytes(), signature.toArray());
  }

  /** The owner's boot epoch at the time of signing. */
  public int epoch() {
    return (int) (version >>> 32);
  }

  /**
   * A short id that is almost always unique among recent records. After a collision, anti-entropy
   * delivers the second record.
   */
  public int id() {
    return signature.last();
  }

  /** The boot epoch and a hash of the value, which a refutation leaves as they are. */
  public long runAndContent() {
    return ((long) epoch() << 32) + Arrays.hashCode(value.toArray());
  }

  /** True if the record carries the owner's full id, as the first record of a new member must. */
  public boolean introduces() {
    return key.kind() == RecordKey.Kind.ALIVE;
  }

  /** Size on the wire in bytes. */
  public int bytes() {
    int size = 1 + (introduces() ? NodeId.BYTES : 8) + VarInt.versionBytes(version);
    if (key.kind() == RecordKey.Kind.MODEL) {
      size += 1 + key.modelBytes() + VarInt.bytes(key.modelVersion());
    }
    return size + VarInt.bytes(value.size()) + value.size() + 1 + signature.size();
  }

  private static byte[] signedBytes(NodeId owner, RecordKey key, long version, Bytes value) {
    byte[] model = key.model().getBytes(StandardCharsets.UTF_8);
    int size = DOMAIN.length + FIXED_BYTES + model.length + value.size();
    ByteBuffer signed = ByteBuffer.allocate(size);
    signed
        .put(DOMAIN)
        .put(owner.bytes())
        .put((byte) key.kind().code())
        .put((byte) model.length)
        .put(model)
        .putLong(key.modelVersion())
        .putLong(version)
        .putShort((short) value.size());
    value.write(signed);
    return signed.array();
  }
}
