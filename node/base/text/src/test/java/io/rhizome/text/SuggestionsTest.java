// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SuggestionsTest {
  private static final List<String> KNOWN = List.of("duration", "nodes", "QoS");

  @Test
  void suggestsAKnownWordWithinASmallEditDistance() {
    assertThat(Suggestions.of("noeds", KNOWN)).contains("nodes");
    assertThat(Suggestions.of("duraton", KNOWN)).contains("duration");
    assertThat(Suggestions.of("DURATION", KNOWN)).contains("duration");
    assertThat(Suggestions.of("colour", KNOWN)).isEmpty();
  }

  @Test
  void aHugeWordGetsNoSuggestion() {
    assertThat(Suggestions.of("x".repeat(50_000_000), KNOWN)).isEmpty();
  }
}
