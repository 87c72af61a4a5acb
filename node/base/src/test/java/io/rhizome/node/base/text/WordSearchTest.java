// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class WordSearchTest {
  @Test
  void findsEachWordAtEachPositionAndNoPartOfOne() {
    for (List<String> words :
        List.of(List.of("abc"), List.of("[DONE]", "\"error\"", "\"finish_reason\":\""))) {
      WordSearch search = new WordSearch(words.toArray(String[]::new));
      for (String word : words) {
        for (int before = 0; before < 12; before++) {
          for (String after : List.of("", "\u00fc", "and more text")) {
            String start = "x".repeat(before);
            String cut = word.substring(0, word.length() - 1);
            assertThat(search.isIn((start + word + after).getBytes(UTF_8))).isTrue();
            assertThat(search.isIn((start + cut + word + after).getBytes(UTF_8))).isTrue();
            assertThat(search.isIn((start + cut + after).getBytes(UTF_8))).isFalse();
            assertThat(search.isIn((start + word.substring(1) + after).getBytes(UTF_8))).isFalse();
          }
        }
      }
      assertThat(search.isIn(new byte[0])).isFalse();
    }
  }
}
