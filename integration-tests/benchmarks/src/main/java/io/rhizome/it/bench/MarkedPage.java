// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A Markdown page with generated blocks. A block stands between two comment lines that name it:
 * {@code figures of NAME} and {@code end of NAME}.
 */
record MarkedPage(String text) {
  private static final Pattern BEGINNING = Pattern.compile("<!-- figures of (.+) -->");

  /** Returns the names of all blocks, in order. */
  List<String> blocks() {
    return BEGINNING.matcher(text).results().map(found -> found.group(1)).toList();
  }

  /**
   * Returns what stands in a block.
   *
   * @throws IOException if the page lacks the block
   */
  String content(String block) throws IOException {
    return text.substring(begin(block), text.indexOf(lastLine(block)));
  }

  /**
   * Returns the page with new content in a block.
   *
   * @throws IOException if the page lacks the block
   */
  MarkedPage with(String block, String content) throws IOException {
    String before = text.substring(0, begin(block));
    return new MarkedPage(before + "\n" + content + text.substring(text.indexOf(lastLine(block))));
  }

  /** Returns the position after a block's first comment. */
  private int begin(String block) throws IOException {
    String first = firstLine(block);
    int begin = text.indexOf(first);
    if (begin < 0 || text.indexOf(lastLine(block)) < begin) {
      throw new IOException(
          "no place for the figures of %s: the page lacks the lines '%s' and '%s'"
              .formatted(block, first, lastLine(block)));
    }
    return begin + first.length();
  }

  private static String lastLine(String block) {
    return "<!-- end of " + block + " -->";
  }

  private static String firstLine(String block) {
    return "<!-- figures of " + block + " -->";
  }
}
