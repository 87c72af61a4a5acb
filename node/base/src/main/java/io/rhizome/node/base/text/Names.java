// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import java.util.List;

/** Lists names in messages whose length must not grow with the mesh. */
public final class Names {
  private Names() {}

  /** Joins at most so many names, and counts the rest, as in "a, b and 7 more". */
  public static String some(List<String> names, int most) {
    return names.size() <= most
        ? String.join(", ", names)
        : String.join(", ", names.subList(0, most)) + " and " + (names.size() - most) + " more";
  }
}
