// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PackedChunksTest {
  @Test
  void returnsChunksWhoseCommonStartsAndEndsOverlap() {
    List<String> texts = List.of("", "a", "b", "aa", "ab", "ba", "aba", "aaa", "abba", "ababa");
    for (String first : texts) {
      for (String second : texts) {
        PackedChunks chunks = new PackedChunks();
        List<String> added = List.of(first, second, first);

        added.forEach(text -> chunks.add(text.getBytes(UTF_8)));

        assertThat(chunks.unpack()).map(chunk -> new String(chunk, UTF_8)).isEqualTo(added);
      }
    }
  }

  @Test
  void keepsTheEventsOfAStreamInAFractionOfTheirSize() {
    PackedChunks chunks = new PackedChunks();

    for (int i = 0; i < 1_000; i++) {
      chunks.add(("x".repeat(200) + i + "y".repeat(50)).getBytes(UTF_8));
    }

    assertThat(chunks.memoryBytes()).isLessThan(chunks.unpackedBytes() / 10);
  }
}
