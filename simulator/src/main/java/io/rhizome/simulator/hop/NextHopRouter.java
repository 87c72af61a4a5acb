// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the neighbour to which a site passes a message. Each site has its own instance, which
 * learns of other sites only from acknowledgements and adverts. One thread calls all instances of a
 * run.
 *
 * <p>A {@link LinkScheduler} also chooses the order in which packets leave.
 *
 * <p>A class needs a public constructor without arguments. It must take time and chance only from
 * the simulator, so that a seed repeats a run.
 */
public interface NextHopRouter {
  /**
   * A message between two nodes.
   *
   * @param source the site that sent it
   * @param previous the site that passed it on; empty at its source
   * @param hops the links that it has crossed
   * @param ageMs the time since its source sent it
   */
  record Packet(
      long id,
      String source,
      String destination,
      String previous,
      long bytes,
      int hops,
      double ageMs) {}

  /**
   * A site to which there is a link now.
   *
   * @param rttMs the link's round trip without queues
   * @param backlogMs the time until the link has sent its queue
   * @param queued the number of packets that wait for this link, by their destination
   */
  record Neighbour(
      String name,
      double rttMs,
      double loss,
      double backlogMs,
      SortedMap<String, Integer> queued) {}

  /**
   * The local knowledge of a site.
   *
   * @param timeMs the time as the scenario's timeline counts it, which is negative in the warm-up
   * @param queued the number of packets that wait here for each destination, those in the queues of
   *     links too
   */
  record Site(
      String name, double timeMs, List<Neighbour> neighbours, SortedMap<String, Integer> queued) {}

  /**
   * Called once, before all other methods.
   *
   * @throws IllegalArgumentException if a parameter is unknown or invalid
   */
  default void start(SortedMap<String, String> parameters, RandomGenerator random) {
    if (!parameters.isEmpty()) {
      throw new IllegalArgumentException(
          "there is no parameter '%s'; remove it".formatted(parameters.firstKey()));
    }
  }

  /**
   * Returns the name of the neighbour in whose queue a packet waits from now on, or null to be
   * asked again within a second. The site has at least one neighbour.
   */
  @Nullable String route(Packet packet, Site site);

  /**
   * Called when a packet arrives, also at its destination. Returns a number for the site that
   * passed it on.
   */
  default double acknowledge(Packet packet, Site site) {
    return 0;
  }

  /**
   * Handles the number with which a neighbour acknowledged a packet.
   *
   * @param elapsedMs the time from the packet's arrival here to its arrival there
   */
  default void onAcknowledged(Packet packet, String neighbour, double elapsedMs, double value) {}

  /** Called once a second. Returns numbers for all neighbours, or none to send nothing. */
  default Map<String, Double> advertise(Site site) {
    return Collections.emptyMap();
  }

  /** Handles the numbers that a neighbour has advertised. */
  default void onAdvert(String neighbour, Map<String, Double> advert) {}
}
