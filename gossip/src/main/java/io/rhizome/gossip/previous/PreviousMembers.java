// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.previous;

import io.rhizome.gossip.Member;

/** Tells the members of release 0.6 from those of this release. */
public final class PreviousMembers {
  private PreviousMembers() {}

  /**
   * True if a member is not known to keep and exchange the decisions on what names stand for. That
   * includes a far member, because the directory does not tell its protocol.
   */
  public static boolean lacksDecisions(Member member) {
    return member.protocol() < Member.PROTOCOL;
  }

  /** True if a gossiped member runs release 0.6, although the mesh has given that release up. */
  public static boolean isLeftBehind(Member member, boolean upgradeFinished) {
    return upgradeFinished
        && member.status().usable()
        && member.protocol() == Member.OLDEST_PROTOCOL;
  }
}
