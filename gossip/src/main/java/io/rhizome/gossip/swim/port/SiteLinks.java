// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

import io.rhizome.gossip.NodeId;
import java.util.OptionalLong;

/**
 * What the driver knows of the sites of nodes and of the links to them. {@code Swim} asks about
 * each member about once a second, so the methods must not block. The answers may change at any
 * time, and the two ends of a link need not agree.
 */
public interface SiteLinks {
  /** A mesh of one site. */
  SiteLinks ONE_SITE =
      new SiteLinks() {
        @Override
        public String siteOf(NodeId node) {
          return "";
        }

        @Override
        public boolean isMetered(NodeId peer) {
          return false;
        }
      };

  /** Returns the site of a node, which may be this one; empty if it has none. */
  String siteOf(NodeId node);

  /** True if gossip with a member of another site must stay within the budget of a metered link. */
  boolean isMetered(NodeId peer);

  /**
   * True if a site is a leaf: all its links are metered, and its nodes do not follow the members of
   * other leaves. All nodes should give the same answer. While two differ, their exchanges cost
   * more.
   */
  default boolean isLeaf(String site) {
    return false;
  }

  /**
   * Returns a number that stays the same only while all answers do, so that {@code Swim} need not
   * ask again; empty if the driver cannot tell.
   */
  default OptionalLong version() {
    return OptionalLong.empty();
  }
}
