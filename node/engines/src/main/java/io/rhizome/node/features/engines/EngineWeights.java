// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.core.engines.EngineModel;
import io.rhizome.node.core.engines.EngineResidency;
import io.rhizome.node.core.engines.ModelOrigin;
import io.rhizome.node.core.engines.Weights;
import io.rhizome.node.core.models.AbsentHolders;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Chooses the weights that make embeddings, if engines have different ones under one name.
 * Thread-safe; does not block.
 */
final class EngineWeights {
  private final EngineStore store;
  private final Supplier<MembershipView> membership;
  private final Supplier<Stream<AbsentHolders.Holding>> absent;
  private volatile WeightsConflicts conflicts = WeightsConflicts.NONE;

  EngineWeights(
      EngineStore store,
      Supplier<MembershipView> membership,
      Supplier<Stream<AbsentHolders.Holding>> absent) {
    this.store = store;
    this.membership = membership;
    this.absent = absent;
  }

  /** Compares the models that this node advertises with those of the other nodes. */
  void update(MembershipView members, List<Residency> advertised) {
    conflicts = new WeightsConflicts(members, advertised, absent.get());
  }

  boolean hasConflicts() {
    return !conflicts.isEmpty();
  }

  /** Returns a problem for each name under which engines have different weights. */
  List<Problem> problems(List<Residency> advertised) {
    List<Problem> problems = new ArrayList<>(conflicts.problems(membership.get()));
    // Other nodes know only the weights that this node has chosen among its own.
    for (Residency held : store.engines().size() < 2 ? List.<Residency>of() : advertised) {
      SortedMap<String, ModelOrigin> own = ownOrigins(held.model());
      WeightsChoice choice = new WeightsChoice(own.values());
      if (choice.hasConflict()) {
        SortedMap<String, List<String>> places = new TreeMap<>();
        own.forEach(
            (url, origin) ->
                places
                    .computeIfAbsent(
                        WeightsConflicts.describe(
                            origin, inPlaceOf(held.model(), origin).isEmpty()),
                        first -> new ArrayList<>())
                    .add(url));
        problems.add(WeightsConflicts.problem(held.model(), choice, places));
      }
    }
    return problems;
  }

  /**
   * Returns the origins of a model by the URLs of its engines here, also of those that are away.
   */
  private SortedMap<String, ModelOrigin> ownOrigins(String model) {
    SortedMap<String, ModelOrigin> origins = new TreeMap<>();
    for (AttachedEngine engine : store.engines()) {
      EngineModel listed = engine.known().listed().get(model);
      if (listed != null && listed.origin().weights() != null && engine.settings.offers(model)) {
        origins.put(engine.settings.address().toString(), listed.origin());
      }
    }
    return origins;
  }

  /** Returns the weights that make a model's embeddings in place of these; empty if these do. */
  Optional<Weights> inPlaceOf(String model, ModelOrigin origin) {
    return conflicts.chosenHolders(model).isEmpty()
        ? new WeightsChoice(ownOrigins(model).values()).inPlaceOf(origin.weights())
        : conflicts.inPlaceOf(model, origin);
  }

  /** Gives an advertisement the weights that this node chooses among those of its engines. */
  Residency withChosenWeights(Residency held) {
    Collection<ModelOrigin> own = ownOrigins(held.model()).values();
    Weights weights = EngineResidency.origin(held).weights();
    Weights chosen = new WeightsChoice(own).inPlaceOf(weights).orElse(weights);
    return own.stream()
        .filter(origin -> Objects.equals(origin.weights(), chosen))
        .min(Comparator.comparingLong(ModelOrigin::createdSeconds))
        .map(origin -> EngineResidency.withWeights(held, origin))
        .orElse(held);
  }

  SortedSet<NodeId> embedders(String model) {
    return conflicts.chosenHolders(model);
  }
}
