// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import io.rhizome.simulator.cli.input.PlaceFile.Place;
import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.plan.SiteProblem;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files of {@code plan sites}, checked against each other.
 *
 * @param demand the places whose weight is positive
 * @param matrix null if round trips are estimated from positions
 */
record PlanInput(List<Place> demand, List<Place> candidates, @Nullable LatencyMatrix matrix) {
  /** Bounds the memory to 120 MB. */
  private static final long MAX_PAIRS = 10_000_000;

  /** Builds the problem; {@code copies} is the number of sites that each place needs. */
  SiteProblem problem(int copies) {
    if (demand.isEmpty()) {
      throw new InputException("--demand: all weights are 0; give some place a weight");
    }
    if ((long) demand.size() * candidates.size() > MAX_PAIRS) {
      throw new InputException(
          "%d places and %d candidates make more than %d pairs; merge near places, or drop candidates"
              .formatted(demand.size(), candidates.size(), MAX_PAIRS));
    }
    BitSet existing = new BitSet();
    float[][] millis = new float[candidates.size()][demand.size()];
    for (int site = 0; site < candidates.size(); site++) {
      existing.set(site, candidates.get(site).existing());
    }
    for (int place = 0; place < demand.size(); place++) {
      Place user = demand.get(place);
      int allowed = 0;
      for (int site = 0; site < candidates.size(); site++) {
        Place candidate = candidates.get(site);
        boolean may = user.zone().isEmpty() || user.zone().equalsIgnoreCase(candidate.zone());
        millis[site][place] =
            may ? (float) roundTripMillis(user, candidate) : Float.POSITIVE_INFINITY;
        allowed += may ? 1 : 0;
      }
      if (allowed < copies) {
        throw new InputException(
            "%s needs %d of the candidates%s, and there are %d; add candidates"
                .formatted(
                    Excerpt.of(user.name()),
                    copies,
                    user.zone().isEmpty() ? "" : " in zone " + Excerpt.of(user.zone()),
                    allowed));
      }
    }
    return new SiteProblem(amounts(demand), amounts(candidates), existing, millis);
  }

  private static double[] amounts(List<Place> places) {
    return places.stream().mapToDouble(Place::amount).toArray();
  }

  double roundTripMillis(Place one, Place other) {
    if (matrix == null) {
      return position(one).roundTripMillis(position(other));
    }
    for (String name : List.of(one.name(), other.name())) {
      if (!matrix.contains(name)) {
        throw new InputException(
            "--latencies: has no place %s; %s"
                .formatted(
                    Excerpt.of(name),
                    Suggestions.of(name, matrix.names())
                        .map(near -> "did you mean " + Excerpt.of(near) + "?")
                        .orElse(
                            "add it, or use names such as " + Excerpt.of(matrix.names().get(0)))));
      }
    }
    double millis = matrix.roundTripMillis(one.name(), other.name());
    if (Double.isNaN(millis)) {
      throw new InputException(
          "--latencies: has no round trip between %s and %s, and no detour; add it"
              .formatted(Excerpt.of(one.name()), Excerpt.of(other.name())));
    }
    return millis;
  }

  private static Position position(Place place) {
    if (place.position() == null) {
      throw new InputException(
          "%s has no position; add the columns latitude and longitude, or give --latencies"
              .formatted(Excerpt.of(place.name())));
    }
    return place.position();
  }
}
