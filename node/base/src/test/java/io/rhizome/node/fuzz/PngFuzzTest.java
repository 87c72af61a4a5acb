// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PngFuzzTest {
  private static final int SIGNATURE_BYTES = 8;

  /** Length and type before a chunk's data, and the checksum after it. */
  private static final int CHUNK_OVERHEAD = 12;

  @Test
  void decodesOrRefusesAnyFile() throws Exception {
    List<byte[]> valid =
        SampleImages.load(
            "gray1.png",
            "gray-alpha.png",
            "interlaced.png",
            "palette4.png",
            "rgb16.png",
            "rgba.png");
    Fuzzer.run(getClass(), PngFuzzTest::fuzzerTestOneInput, 3_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    return SampleImages.decodes(withRightChecksums(input));
  }

  /** Without this repair, nearly every mutation would fail at its checksum. */
  private static byte[] withRightChecksums(byte[] input) {
    ByteBuffer png = ByteBuffer.wrap(input.clone());
    int at = SIGNATURE_BYTES;
    while (at <= input.length - CHUNK_OVERHEAD) {
      int length = png.getInt(at);
      if (length < 0 || length > input.length - CHUNK_OVERHEAD - at) {
        break;
      }
      CRC32 crc = new CRC32();
      crc.update(input, at + Integer.BYTES, Integer.BYTES + length);
      at += CHUNK_OVERHEAD + length;
      png.putInt(at - Integer.BYTES, (int) crc.getValue());
    }
    return png.array();
  }
}
