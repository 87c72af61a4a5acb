// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

/**
 * The release of a member, as far as its gossip protocol tells. Code that depends on what a member
 * can do asks here, by the name of that capability.
 */
public enum PeerRelease {
  /** Releases 0.1 to 0.4. Such a member is heard in gossip, so that operators can be told of it. */
  BEFORE_0_5,
  /** Release 0.5, or a far member, of which the directory tells no more. */
  SINCE_0_5,
  SINCE_0_6,
  SINCE_0_7;

  /** The newest gossip protocol of this release. Its packets are those of release 0.5. */
  public static final int PROTOCOL = 6;

  private static final int PROTOCOL_OF_0_5 = 4;
  private static final int PROTOCOL_OF_0_6 = 5;

  /** Returns the release of a member from the newest protocol in its alive record. */
  public static PeerRelease ofProtocol(int protocolMax) {
    if (protocolMax < PROTOCOL_OF_0_6) {
      return protocolMax < PROTOCOL_OF_0_5 ? BEFORE_0_5 : SINCE_0_5;
    }
    return protocolMax < PROTOCOL ? SINCE_0_6 : SINCE_0_7;
  }

  /** True if the member may run beside this release. */
  public boolean isSupported() {
    return this != BEFORE_0_5;
  }

  /** True if it seals gossip with a key for each pair of nodes, and false if with the mesh key. */
  public boolean hasPairKeys() {
    return this != BEFORE_0_5;
  }

  /** True if it verifies who signed policy, as each voter of a protected mesh must. */
  public boolean verifiesPolicy() {
    return this != BEFORE_0_5;
  }

  /** True if it applies a converted table's rules, and embeds images. */
  public boolean runsNewConversions() {
    return this == SINCE_0_6 || this == SINCE_0_7;
  }

  /** True if it keeps and exchanges the decisions on what names stand for. */
  public boolean keepsDecisions() {
    return this == SINCE_0_7;
  }
}
