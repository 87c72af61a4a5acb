// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class JpegFuzzTest {
  @Test
  void decodesOrRefusesAnyFile() throws Exception {
    List<byte[]> valid = SampleImages.load("gray.jpg", "progressive.jpg", "rgb.jpg", "turned.jpg");
    Fuzzer.run(getClass(), JpegFuzzTest::fuzzerTestOneInput, 1_000, valid);
  }

  public static boolean fuzzerTestOneInput(byte[] input) {
    return SampleImages.decodes(input);
  }
}
