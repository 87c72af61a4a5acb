// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.store.Digest;
import io.rhizome.v1.BundleHeader;
import io.rhizome.v1.SignedBundleHeader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The start of a bundle's file: the magic bytes, the number of the format, the signed header after
 * its length, and a checksum. Reading it verifies no signature. Immutable.
 *
 * @param header the parsed form of the bytes in {@code signed}
 */
public record BundleHead(SignedBundleHeader signed, BundleHeader header) {
  /** The size of a message with bytes of the file. Any caller may send one, so it is small. */
  public static final int PIECE_BYTES = 127 << 10;

  /** The most models and releases in one bundle, as many as a store takes. */
  public static final int MAX_ITEMS = 256;

  /** The largest policy, and room for the revocations and the manifests. */
  public static final int MAX_CONTENTS_BYTES = PolicyLimits.MAX_IMAGE_BYTES + (32 << 20);

  /** As in PNG, the first byte and the line ends show a copy that was made as text. */
  private static final byte[] MAGIC =
      "\u0089RHIZOME\r\n\u001a\n".getBytes(StandardCharsets.ISO_8859_1);

  private static final int FORMAT = 1;
  private static final int FIXED_BYTES = MAGIC.length + 3 * Integer.BYTES;
  private static final long MAX_FILES_BYTES = 1L << 50;
  private static final int ID_CHARACTERS = 12;
  private static final ByteString DOMAIN = ByteString.copyFromUtf8("rhizome-bundle-v1\0");

  /** Texts of the header reach terminals and logs before any signature is checked. */
  private static final Pattern TEXT = Pattern.compile("[ -~]{1,256}");

  /** Signs a header. */
  public static BundleHead sign(BundleHeader header, Identity operator) throws BundleException {
    ByteString encoded = header.toByteString();
    BundleHead head =
        new BundleHead(
            SignedBundleHeader.newBuilder()
                .setHeader(encoded)
                .setSigner(ByteString.copyFrom(operator.nodeId().bytes()))
                .setSignature(
                    ByteString.copyFrom(operator.sign(DOMAIN.concat(encoded).toByteArray())))
                .build(),
            header);
    if (head.headBytes() > PIECE_BYTES) {
      throw new BundleException(
          "the bundle's head would have %d bytes, at most %d are allowed: site '%s' has too many nodes"
              .formatted(head.headBytes(), PIECE_BYTES, header.getSite()));
    }
    return head;
  }

  /** Consumes the head. The buffer must have {@link #PIECE_BYTES} of the file, or all of it. */
  public static BundleHead read(ByteBuffer start) throws BundleException {
    ByteBuffer all = start.slice();
    int known = Math.min(MAGIC.length, start.remaining());
    if (known == 0 || !all.slice(0, known).equals(ByteBuffer.wrap(MAGIC, 0, known))) {
      throw new BundleException(
          "this is not a bundle; `rhizome bundle write` makes one, which must be copied unchanged");
    }
    requireBytes(all, FIXED_BYTES);
    int format = all.getInt(MAGIC.length);
    int length = all.getInt(MAGIC.length + Integer.BYTES);
    if (length < 0 || length > PIECE_BYTES - FIXED_BYTES) {
      throw BundleException.damaged("its head claims " + length + " bytes");
    }
    requireBytes(all, FIXED_BYTES + length);
    int checked = FIXED_BYTES + length - Integer.BYTES;
    if (all.getInt(checked) != checksum(all.slice(0, checked))) {
      throw BundleException.damaged("its head does not match its checksum");
    }
    if (format != FORMAT) {
      throw new BundleException(
          "the bundle has format %d, and this release reads format %d; write it with this release"
              .formatted(format, FORMAT));
    }
    start.position(start.position() + FIXED_BYTES + length);
    return parse(all.slice(checked - length, length));
  }

  private static void requireBytes(ByteBuffer all, int bytes) throws BundleException {
    if (all.remaining() < bytes) {
      throw new BundleException(
          "the bundle is cut short: it ends within its head, after %d bytes; copy it again"
              .formatted(all.remaining()));
    }
  }

  private static BundleHead parse(ByteBuffer encoded) throws BundleException {
    int length = encoded.remaining();
    try {
      SignedBundleHeader signed = SignedBundleHeader.parseFrom(encoded);
      BundleHeader header = BundleHeader.parseFrom(signed.getHeader());
      if (signed.getSerializedSize() == length
          && signed.getSigner().size() == NodeId.BYTES
          && isValid(header)) {
        return new BundleHead(signed, header);
      }
    } catch (InvalidProtocolBufferException e) {
      throw BundleException.damaged("its header is malformed");
    }
    throw BundleException.damaged("its header has an invalid field");
  }

  private static boolean isValid(BundleHeader header) {
    return header.getItemsCount() <= MAX_ITEMS
        && Stream.concat(
                Stream.of(header.getMesh(), header.getSite()), header.getItemsList().stream())
            .allMatch(TEXT.asMatchPredicate())
        && header.getPolicyVersion() > 0
        && header.getConfirmedMillis() >= 0
        && header.getConfirmedMillis() <= header.getWrittenMillis()
        && header.getContentsBytes() > 0
        && header.getContentsBytes() <= MAX_CONTENTS_BYTES
        && header.getContentsSha256().size() == Digest.BYTES
        && header.getFilesBytes() >= 0
        && header.getFilesBytes() <= MAX_FILES_BYTES;
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  /** Returns the bytes that {@link #read} consumes. */
  public byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(headBytes());
    out.put(MAGIC).putInt(FORMAT).putInt(signed.getSerializedSize()).put(signed.toByteArray());
    return out.putInt(checksum(out.duplicate().flip())).array();
  }

  /** Returns whether a key made the signature. */
  public boolean isSignedBy(PublicKey key) {
    return PublicKeys.verify(
        key, DOMAIN.concat(signed.getHeader()).toByteArray(), signed.getSignature().toByteArray());
  }

  /** The operator whom the head names as its signer. */
  public NodeId signer() {
    return NodeId.of(signed.getSigner().toByteArray());
  }

  /** The start of the header's SHA-256, short enough for a label. */
  public String id() {
    return Digest.sha256(signed.getHeader().toByteArray()).toString().substring(0, ID_CHARACTERS);
  }

  public int headBytes() {
    return FIXED_BYTES + signed.getSerializedSize();
  }

  /** The size of the contents and the files. */
  public long bodyBytes() {
    return header.getContentsBytes() + header.getFilesBytes();
  }

  /** The size of the whole file. */
  public long fileBytes() {
    return headBytes() + bodyBytes() + Digest.BYTES;
  }
}
