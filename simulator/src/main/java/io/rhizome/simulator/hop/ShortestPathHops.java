// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Takes the path with the fewest links, whatever its load. Sites find it by exchanging distance
 * vectors.
 */
final class ShortestPathHops implements NextHopRouter {
  /** Ends the counting to infinity after a partition. */
  private static final double UNREACHABLE = 64;

  private final Map<String, Map<String, Double>> distances = new LinkedHashMap<>();

  @Override
  public @Nullable String route(Packet packet, Site site) {
    return site.neighbours().stream()
        .map(Neighbour::name)
        .filter(name -> distance(name, packet.destination()) < UNREACHABLE)
        .min(Comparator.comparingDouble(name -> distance(name, packet.destination())))
        .orElse(null);
  }

  private double distance(String neighbour, String destination) {
    return distances
        .getOrDefault(neighbour, Collections.emptyMap())
        .getOrDefault(destination, UNREACHABLE);
  }

  @Override
  public Map<String, Double> advertise(Site site) {
    distances.keySet().retainAll(site.neighbours().stream().map(Neighbour::name).toList());
    Map<String, Double> own = new LinkedHashMap<>();
    own.put(site.name(), 0.0);
    distances
        .values()
        .forEach(vector -> vector.forEach((to, links) -> own.merge(to, links + 1, Math::min)));
    own.values().removeIf(links -> links >= UNREACHABLE);
    return own;
  }

  @Override
  public void onAdvert(String neighbour, Map<String, Double> advert) {
    distances.put(neighbour, advert);
  }
}
