// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LineDiffTest {
  @Test
  void showsRemovedLinesBeforeThoseThatReplaceThem() {
    assertThat(LineDiff.of(List.of("a", "b", "c", "d"), List.of("a", "x", "y", "d", "e")))
        .containsExactly("  a", "- b", "- c", "+ x", "+ y", "  d", "+ e");
    assertThat(LineDiff.of(List.of("a", "b", "c"), List.of("a", "x", "c")))
        .containsExactly("  a", "- b", "+ x", "  c");
    assertThat(LineDiff.of(List.of(), List.of("a"))).containsExactly("+ a");
    assertThat(LineDiff.of(List.of("a"), List.of())).containsExactly("- a");
  }

  @Test
  void findsOneChangeInALongDocument() {
    List<String> from = IntStream.range(0, 5_000).mapToObj(String::valueOf).toList();
    List<String> to = new ArrayList<>(from);
    to.set(7, "x");

    assertThat(LineDiff.of(from, to))
        .filteredOn(line -> !line.startsWith(" "))
        .containsExactly("- 7", "+ x");
  }
}
