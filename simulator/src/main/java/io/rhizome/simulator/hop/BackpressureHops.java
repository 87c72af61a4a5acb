// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Backpressure (Tassiulas and Ephremides, 1992). A free link takes the oldest packet for the
 * destination whose queue here exceeds the neighbour's by the most, and none if no queue does.
 *
 * <p>Without a bias, packets wander at random while the queues are short. So each link by which a
 * neighbour is further from the destination than the nearest one counts as {@code bias} packets in
 * its queue. Sites learn distances and queues from adverts, and queues also from acknowledgements.
 */
final class BackpressureHops implements LinkScheduler {
  /** Ends the counting to infinity after a partition. */
  private static final double UNREACHABLE = 64;

  /** The prefixes of a destination in an advert. */
  private static final String LINKS = "links ";

  private static final String QUEUE = "queue ";

  private final Map<String, Map<String, Double>> heard = new LinkedHashMap<>();
  private double bias = 1;

  @Override
  public void start(SortedMap<String, String> parameters, RandomGenerator random) {
    String text = parameters.remove("bias");
    if (text != null) {
      if (!text.matches("\\d{1,9}(\\.\\d+)?")) {
        throw new IllegalArgumentException(
            "bias must be a number of 0 or more, not '" + text + "'");
      }
      bias = Double.parseDouble(text);
    }
    LinkScheduler.super.start(parameters, random);
  }

  @Override
  public @Nullable Packet nextPacket(Neighbour neighbour, List<Packet> packets, Site site) {
    Packet best = null;
    double most = 0;
    for (Packet packet : packets) {
      double pressure = pressure(neighbour, packet.destination(), site);
      if (pressure > most) {
        best = packet;
        most = pressure;
      }
    }
    return best;
  }

  private double pressure(Neighbour neighbour, String destination, Site site) {
    double links = heard(neighbour, LINKS + destination, UNREACHABLE);
    if (links >= UNREACHABLE) {
      return 0;
    }
    double nearest =
        site.neighbours().stream()
            .mapToDouble(each -> heard(each, LINKS + destination, UNREACHABLE))
            .min()
            .orElseThrow();
    return site.queued().getOrDefault(destination, 0)
        - heard(neighbour, QUEUE + destination, 0)
        - bias * (links - nearest);
  }

  private double heard(Neighbour neighbour, String key, double otherwise) {
    return heard
        .getOrDefault(neighbour.name(), Collections.emptyMap())
        .getOrDefault(key, otherwise);
  }

  @Override
  public double acknowledge(Packet packet, Site site) {
    return site.queued().getOrDefault(packet.destination(), 0);
  }

  @Override
  public void onAcknowledged(Packet packet, String neighbour, double elapsedMs, double value) {
    heard
        .computeIfAbsent(neighbour, first -> new LinkedHashMap<>())
        .put(QUEUE + packet.destination(), value);
  }

  @Override
  public Map<String, Double> advertise(Site site) {
    heard.keySet().retainAll(site.neighbours().stream().map(Neighbour::name).toList());
    Map<String, Double> advert = new LinkedHashMap<>();
    advert.put(LINKS + site.name(), 0.0);
    for (Map<String, Double> other : heard.values()) {
      other.forEach((key, links) -> {
        if (key.startsWith(LINKS) && links + 1 < UNREACHABLE) {
          advert.merge(key, links + 1, Math::min);
        }
      });
    }
    site.queued().forEach((destination, count) -> advert.put(QUEUE + destination, (double) count));
    return advert;
  }

  @Override
  public void onAdvert(String neighbour, Map<String, Double> advert) {
    heard.put(neighbour, new LinkedHashMap<>(advert));
  }
}
