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

  /** Returns the text from the heading of a block's section to the block. */
  String textBefore(String block) {
    int begin = text.indexOf(firstLine(block));
    return text.substring(text.lastIndexOf("\n## ", begin) + 1, begin);
  }

  /**
   * Returns the page with new content in a block.
   *
   * @throws IOException if the page lacks the block
   */
  MarkedPage with(String block, String content) throws IOException {
    String first = firstLine(block);
    String last = "<!-- end of " + block + " -->";
    int begin = text.indexOf(first);
    int end = text.indexOf(last);
    if (begin < 0 || end < begin) {
      throw new IOException(
          "no place for the figures of %s: the page lacks the lines '%s' and '%s'"
              .formatted(block, first, last));
    }
    return new MarkedPage(text.substring(0, begin) + first + "\n" + content + text.substring(end));
  }

  private static String firstLine(String block) {
    return "<!-- figures of " + block + " -->";
  }
}
