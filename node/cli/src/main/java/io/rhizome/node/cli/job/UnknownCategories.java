// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.text.Excerpt;
import io.rhizome.text.Suggestions;
import io.rhizome.text.table.SavedTable;
import java.util.Optional;
import java.util.Set;

/** Counts the texts of one column that a model takes although it was not trained with them. */
final class UnknownCategories {
  private final Set<String> known;
  private long count;
  private long firstLine;
  private String first = "";

  UnknownCategories(Set<String> known) {
    this.known = known;
  }

  void observe(String cell, long line) {
    if (!cell.isEmpty() && !known.contains(cell) && count++ == 0) {
      first = cell;
      firstLine = line;
    }
  }

  Optional<String> warning(String file, String column) {
    if (count == 0) {
      return Optional.empty();
    }
    String resembled =
        known.stream()
            .filter(text -> SavedTable.folded(text).equals(SavedTable.folded(first)))
            .findFirst()
            .or(() -> Suggestions.of(first, known))
            .map(text -> ", but resembles " + Excerpt.of(text))
            .orElse("");
    return Optional.of(
        "warning: %s:%d: column %s: %s is an unknown category%s; rows with an unknown one: %d"
            .formatted(file, firstLine, Excerpt.of(column), Excerpt.of(first), resembled, count));
  }
}
