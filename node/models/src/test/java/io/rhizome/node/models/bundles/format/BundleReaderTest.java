// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.Digest;
import io.rhizome.v1.BundleHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BundleReaderTest {
  private static final Identity OPERATOR = Identity.generate();
  private static final byte[] BODY =
      "contents\nand files\r\n".repeat(5).getBytes(StandardCharsets.US_ASCII);

  static BundleHeader.Builder header() {
    return BundleHeader.newBuilder()
        .setMesh("mesh")
        .setSite("ship-1")
        .setPolicyVersion(7)
        .setWrittenMillis(2)
        .setConfirmedMillis(1)
        .addItems("digits version 2")
        .setContentsBytes(10)
        .setContentsSha256(ByteString.copyFrom(new byte[Digest.BYTES]))
        .setFilesBytes(BODY.length - 10);
  }

  static byte[] file(BundleHeader.Builder header) throws IOException, BundleException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    BundleWriter writer = new BundleWriter(BundleHead.sign(header.build(), OPERATOR), out);
    writer.write(BODY);
    writer.finish();
    return out.toByteArray();
  }

  /** Returns the body, which follows the head in pieces of one size. */
  static ByteString read(byte[] file, int pieceBytes) throws BundleException {
    ByteBuffer rest = ByteBuffer.wrap(file);
    BundleReader reader = new BundleReader(rest);
    ByteString body = ByteString.EMPTY;
    while (rest.hasRemaining()) {
      body = body.concat(ByteString.copyFrom(reader.next(BundleReader.take(rest, pieceBytes))));
    }
    reader.finish();
    return body;
  }

  @Test
  void readsWhatWasWrittenInPiecesOfAnySize() throws Exception {
    byte[] file = file(header());
    for (int size = 1; size <= BODY.length + Digest.BYTES; size++) {
      assertThat(read(file, size).toByteArray()).isEqualTo(BODY);
    }
    BundleHead head = BundleHead.read(ByteBuffer.wrap(file));
    assertThat(head.fileBytes()).isEqualTo(file.length);
    assertThat(head.isSignedBy(OPERATOR.publicKey())).isTrue();
    assertThat(head.isSignedBy(Identity.generate().publicKey())).isFalse();
  }

  @Test
  void refusesAFileThatIsCutAnywhere() throws Exception {
    byte[] file = file(header());
    for (int length = 1; length < file.length; length++) {
      byte[] cut = Arrays.copyOf(file, length);
      assertThatThrownBy(() -> read(cut, 16)).hasMessageContaining("cut short");
    }
  }

  @Test
  void refusesAFileWithAnyBitFlipped() throws Exception {
    byte[] file = file(header());
    for (int bit = 0; bit < file.length * Byte.SIZE; bit++) {
      byte[] flipped = file.clone();
      flipped[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      assertThatThrownBy(() -> read(flipped, 64)).isInstanceOf(BundleException.class);
    }
  }

  @Test
  void refusesALongerFileAnEmptyOneAndACopyAsText() throws Exception {
    byte[] file = file(header());
    assertThatThrownBy(() -> read(Arrays.copyOf(file, file.length + 1), 64))
        .hasMessageContaining("longer than");
    assertThatThrownBy(() -> read(new byte[0], 64)).hasMessageContaining("not a bundle");
    String text = new String(file, StandardCharsets.ISO_8859_1);
    for (String copy : List.of(text.replace("\r\n", "\n"), text.replace("\n", "\r\n"))) {
      assertThatThrownBy(() -> read(copy.getBytes(StandardCharsets.ISO_8859_1), 64))
          .hasMessageContaining("copied unchanged");
    }
  }

  @Test
  void refusesAHeaderThatCouldHarmItsReader() {
    for (BundleHeader.Builder header :
        List.of(
            header().setSite("\u001b[2J"),
            header().setConfirmedMillis(3),
            header().setContentsBytes(-1).setFilesBytes(BODY.length + 1),
            header().setContentsBytes(1L << 31).setFilesBytes(BODY.length - (1L << 31)))) {
      assertThatThrownBy(() -> read(file(header), 64)).hasMessageContaining("invalid field");
    }
  }
}
