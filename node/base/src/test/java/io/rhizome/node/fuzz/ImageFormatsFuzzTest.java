// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ImageFormatsFuzzTest {
  @Test
  void decodesOrRefusesAnyFile() throws Exception {
    List<byte[]> valid =
        SampleImages.load(
            "../formats/1.bmp",
            "../formats/masks.bmp",
            "../formats/1.gif",
            "../formats/placed.gif",
            "../formats/group3.tif",
            "../formats/group4.tif",
            "../formats/tiff_lzw.tif",
            "../formats/packbits.tif",
            "../formats/tiles.tif",
            "../formats/p.tif");
    Fuzzer.run(getClass(), ImageFormatsFuzzTest::fuzzerTestOneInput, 1_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    return SampleImages.decodes(input);
  }
}
