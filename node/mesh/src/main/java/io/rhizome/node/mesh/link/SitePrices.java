// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

/** What the {@code Site} resources say about the cost of links. No method blocks. */
@FunctionalInterface
public interface SitePrices {
  /** A mesh without prices and caps. */
  SitePrices NONE = (site, other) -> false;

  /** True if traffic between two sites crosses a link with a price or a cap. */
  boolean isPriced(String site, String other);

  /** True if a site lies behind a price or a cap, as a ship does and its head office does not. */
  default boolean isPricedSite(String site) {
    return false;
  }

  /** True if a site is one of the many priced sites of a fleet, which do not follow each other. */
  default boolean isLeaf(String site) {
    return false;
  }

  /** True if a site is a leaf whose document asks for an excerpt of policy. */
  default boolean takesExcerpt(String site) {
    return false;
  }

  /** True if a site is a leaf, or will be one once none of its nodes votes. */
  default boolean isInFleet(String site) {
    return isLeaf(site);
  }
}
