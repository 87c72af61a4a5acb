// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.node.core.engines.ModelOrigin;
import io.rhizome.node.core.engines.Weights;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among the different weights that engines have under one name. The weights of the most
 * holders win, then the oldest, then the lower digest. So a pull on one of two machines does not
 * change the choice, and all nodes make the same one without talking. Immutable.
 */
final class WeightsChoice {
  /** The weights, the preferred first. */
  private final List<Weights> ranked;

  /** Chooses among the origins of all holders. */
  WeightsChoice(Collection<ModelOrigin> origins) {
    Map<Weights, List<Long>> dates = new LinkedHashMap<>();
    for (ModelOrigin origin : origins) {
      Weights weights = origin.weights();
      if (weights != null) {
        dates.computeIfAbsent(weights, first -> new ArrayList<>()).add(origin.createdSeconds());
      }
    }
    ranked =
        dates.entrySet().stream()
            .sorted(
                Comparator.comparingInt(
                        (Map.Entry<Weights, List<Long>> each) -> -each.getValue().size())
                    .thenComparing(each -> Collections.min(each.getValue()))
                    .thenComparing(each -> each.getKey().digest()))
            .map(Map.Entry::getKey)
            .toList();
  }

  /** Returns the weights that are chosen in place of these; empty if these are not overruled. */
  Optional<Weights> inPlaceOf(@Nullable Weights weights) {
    return weights == null
        ? Optional.empty()
        : ranked.stream()
            .filter(other -> other.source().comparesWith(weights.source()))
            .findFirst()
            .filter(weights::conflictsWith);
  }

  /** Returns whether the only difference is that some Ollamas use MLX, which no pull would end. */
  boolean differsOnlyByRunner() {
    return ranked.stream()
        .noneMatch(
            one ->
                ranked.stream()
                    .anyMatch(other -> one.source() == other.source() && one.conflictsWith(other)));
  }

  boolean hasConflict() {
    return ranked.stream().anyMatch(weights -> inPlaceOf(weights).isPresent());
  }
}
