// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds the Markdown of a generated page of the manual. */
final class ReferencePage {
  private final StringBuilder text = new StringBuilder();

  ReferencePage(String title, String source) {
    text.append("# ").append(title).append('\n');
    paragraph("*`ReferencePagesTest` generates this page from " + source + ". Do not edit it.*");
  }

  /** Adds a paragraph or a heading. */
  void paragraph(String markdown) {
    text.append('\n').append(markdown.strip()).append('\n');
  }

  /** Begins a table. */
  void table(String... columns) {
    text.append('\n');
    row(columns);
    text.append("|---".repeat(columns.length)).append("|\n");
  }

  void row(String... cells) {
    for (String cell : cells) {
      text.append("| ").append(cell.replace("|", "\\|").replace('\n', ' ')).append(' ');
    }
    text.append("|\n");
  }

  static String code(String word) {
    return "`" + word + "`";
  }

  static String codes(Stream<String> words) {
    return words.map(ReferencePage::code).collect(Collectors.joining(", "));
  }

  /** Escapes the characters of a help text that Markdown would hide, except in code spans. */
  static String plain(String help) {
    return Pattern.compile("`[^`]*`|([*<])")
        .matcher(help)
        .replaceAll(found -> found.group(1) == null ? "$0" : "\\\\$1");
  }

  @Override
  public String toString() {
    return text.toString();
  }
}
