// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A router of next hops that also chooses the packet that each link sends next.
 *
 * <p>Without its own {@link #route}, all packets wait at the site, and any link may take any of
 * them. Backpressure needs that, because it decides only when a link is free.
 */
public interface LinkScheduler extends NextHopRouter {
  /** A scheduler sees this many of the oldest packets of each destination, and of the newest. */
  int OFFERED_AT_EACH_END = 25;

  @Override
  default @Nullable String route(Packet packet, Site site) {
    return null;
  }

  /**
   * Returns one of the packets for a link that is free, or null to leave the link idle. It is asked
   * again when a packet, an acknowledgement or an advert arrives, and at least once a second.
   *
   * @param packets those in the link's queue and those that {@link #route} has held back, in the
   *     order of their arrival at this site; never empty
   */
  @Nullable Packet nextPacket(Neighbour neighbour, List<Packet> packets, Site site);
}
