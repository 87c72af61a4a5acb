// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.util.Random;

/**
 * A link of its own between two sites, which carries their packets in place of the core.
 * Thread-safe.
 */
public final class WanCable {
  final PacketLane there;
  final PacketLane back;

  WanCable(WanLink link) {
    there = new PacketLane(link, new Random(1), System.nanoTime());
    back = new PacketLane(link, new Random(-1), System.nanoTime());
  }

  /** Changes the properties for the packets that follow. */
  public void setLink(WanLink link) {
    there.setLink(link);
    back.setLink(link);
  }

  /** Silently drops all packets from now on. */
  public void cut() {
    there.setCut(true);
    back.setCut(true);
  }

  /** Returns the IP bytes that were delivered, in both directions. */
  public long bytes() {
    return there.deliveredBytes() + back.deliveredBytes();
  }
}
