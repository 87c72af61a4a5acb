// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

/** Names the states of sites for people. */
public final class SiteStates {
  private SiteStates() {}

  /** Takes the number of a site's nodes that are alive or suspected, and that of all. */
  public static String of(long present, long nodes) {
    return present == 0 ? "away" : present < nodes ? "degraded" : "whole";
  }
}
