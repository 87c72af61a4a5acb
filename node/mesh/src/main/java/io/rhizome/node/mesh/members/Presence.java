// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.Member;

/** The status of an enrolled node: gossip's last verdict, or the lack of one. */
public enum Presence {
  ALIVE,
  SUSPECT,
  DEAD,
  LEFT,
  /** Away, and no node saw it go: it never started, or it did not return from a common outage. */
  ABSENT;

  static Presence of(Member.Status status) {
    return switch (status) {
      case ALIVE -> ALIVE;
      case SUSPECT -> SUSPECT;
      case DEAD -> DEAD;
      case LEFT -> LEFT;
    };
  }

  public boolean isPresent() {
    return this == ALIVE || this == SUSPECT;
  }
}
