// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/**
 * Q-routing (Boyan and Littman, 1994). A site estimates the time to each destination through each
 * neighbour, and takes the least. The neighbour answers with its own least estimate, and the site
 * moves its estimate towards that plus the time of the hop. Estimates start at 0, so every
 * neighbour gets tried.
 */
final class QRoutingHops implements NextHopRouter {
  private record Choice(String destination, String neighbour) {}

  private final Map<Choice, Double> estimatesMs = new LinkedHashMap<>();
  private double rate = 0.5;

  @Override
  public void start(SortedMap<String, String> parameters, RandomGenerator random) {
    String text = parameters.remove("rate");
    if (text != null) {
      if (!text.matches("0?\\.\\d+|0|1(\\.0*)?")) {
        throw new IllegalArgumentException("rate must be a number from 0 to 1, not '" + text + "'");
      }
      rate = Double.parseDouble(text);
    }
    NextHopRouter.super.start(parameters, random);
  }

  @Override
  public String route(Packet packet, Site site) {
    return Collections.min(
            site.neighbours(), Comparator.comparingDouble(next -> estimateMs(packet, next.name())))
        .name();
  }

  @Override
  public double acknowledge(Packet packet, Site site) {
    return site.name().equals(packet.destination()) || site.neighbours().isEmpty()
        ? 0
        : estimateMs(packet, route(packet, site));
  }

  @Override
  public void onAcknowledged(Packet packet, String neighbour, double elapsedMs, double value) {
    double old = estimateMs(packet, neighbour);
    estimatesMs.put(
        new Choice(packet.destination(), neighbour), old + rate * (elapsedMs + value - old));
  }

  private double estimateMs(Packet packet, String neighbour) {
    return estimatesMs.getOrDefault(new Choice(packet.destination(), neighbour), 0.0);
  }
}
