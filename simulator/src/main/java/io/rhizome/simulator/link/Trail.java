// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sites that a message has reached. Immutable.
 *
 * @param site the latest one
 * @param before the earlier ones; null at the start
 */
public record Trail(int site, @Nullable Trail before) {
  /** Returns a trail that starts at a site. */
  public static Trail at(int site) {
    return new Trail(site, null);
  }

  /** Returns the sites from the first to the latest. */
  public List<Integer> sites() {
    List<Integer> sites = new ArrayList<>();
    for (Trail step = this; step != null; step = step.before) {
      sites.add(step.site);
    }
    Collections.reverse(sites);
    return sites;
  }
}
