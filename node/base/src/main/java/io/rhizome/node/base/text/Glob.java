// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import java.util.List;
import java.util.regex.Pattern;

/** Names in which {@code *} stands for any characters. */
public final class Glob {
  private Glob() {}

  /** The pattern that matches such names. */
  public static Pattern compile(String text) {
    return Pattern.compile("\\Q" + text.replace("*", "\\E.*\\Q") + "\\E");
  }

  /** True if one of the names matches. */
  public static boolean matchesAny(Pattern compiled, List<String> names) {
    return names.stream().anyMatch(name -> compiled.matcher(name).matches());
  }
}
