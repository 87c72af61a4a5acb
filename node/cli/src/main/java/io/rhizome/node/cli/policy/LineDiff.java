// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.github.difflib.DiffUtils;
import com.github.difflib.patch.AbstractDelta;
import com.github.difflib.patch.DeltaType;
import java.util.ArrayList;
import java.util.List;

/** Shows the difference of two texts, line by line. */
final class LineDiff {
  private LineDiff() {}

  /**
   * Returns all lines, prefixed with {@code "- "} if removed, {@code "+ "} if added, or two spaces.
   */
  static List<String> of(List<String> from, List<String> to) {
    List<String> lines = new ArrayList<>();
    for (AbstractDelta<String> delta : DiffUtils.diff(from, to, true).getDeltas()) {
      if (delta.getType() == DeltaType.EQUAL) {
        delta.getSource().getLines().forEach(line -> lines.add("  " + line));
      } else {
        delta.getSource().getLines().forEach(line -> lines.add("- " + line));
        delta.getTarget().getLines().forEach(line -> lines.add("+ " + line));
      }
    }
    return lines;
  }
}
