// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.core.engines.EngineResidency;
import io.rhizome.node.core.engines.ModelOrigin;
import io.rhizome.node.core.engines.Weights;
import io.rhizome.node.core.mesh.paths.PeerPaths;
import io.rhizome.node.core.models.AbsentHolders;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The names under which engines have different weights. Each node counts as one holder, with the
 * weights that it advertises. It also counts while it or its engine is away, since embeddings of
 * other weights would spoil an index, where an error only delays it. Immutable.
 */
final class WeightsConflicts {
  static final WeightsConflicts NONE = new WeightsConflicts();

  private static final int MAX_NAMED_WEIGHTS = 4;

  /** The holders of each model that has a conflict. */
  private final SortedMap<String, SortedMap<NodeId, ModelOrigin>> holders = new TreeMap<>();

  private final SortedMap<String, WeightsChoice> choices = new TreeMap<>();

  private WeightsConflicts() {}

  /**
   * Finds the conflicts. {@code own} is what this node advertises, which gossip may not have yet.
   */
  WeightsConflicts(
      MembershipView members, List<Residency> own, Stream<AbsentHolders.Holding> absent) {
    absent.forEach(holding -> add(holding.node(), holding.model()));
    for (Member member : members.members().values()) {
      if (!member.id().equals(members.self())) {
        member.state().models().forEach(held -> add(member.id(), held));
      }
    }
    own.forEach(held -> add(members.self(), held));
    holders.forEach((model, nodes) -> choices.put(model, new WeightsChoice(nodes.values())));
    choices.values().removeIf(choice -> !choice.hasConflict());
    holders.keySet().retainAll(choices.keySet());
  }

  private void add(NodeId node, Residency held) {
    ModelOrigin origin = EngineResidency.origin(held);
    if (origin.weights() != null) {
      holders.computeIfAbsent(held.model(), first -> new TreeMap<>()).put(node, origin);
    }
  }

  boolean isEmpty() {
    return choices.isEmpty();
  }

  /** Returns the weights that make a model's embeddings in place of these; empty if these do. */
  Optional<Weights> inPlaceOf(String model, ModelOrigin origin) {
    return Optional.ofNullable(choices.get(model))
        .flatMap(choice -> choice.inPlaceOf(origin.weights()));
  }

  /** Returns the nodes with the chosen weights of a model; empty if it has no conflict. */
  SortedSet<NodeId> chosenHolders(String model) {
    SortedSet<NodeId> chosen = new TreeSet<>();
    holdersOf(model)
        .forEach(
            (node, origin) -> {
              if (inPlaceOf(model, origin).isEmpty()) {
                chosen.add(node);
              }
            });
    return chosen;
  }

  private SortedMap<NodeId, ModelOrigin> holdersOf(String model) {
    return holders.getOrDefault(model, Collections.emptySortedMap());
  }

  /** Returns a problem for each model. */
  List<Problem> problems(MembershipView members) {
    return choices.keySet().stream()
        .map(
            model -> {
              SortedMap<String, List<String>> places = new TreeMap<>();
              holdersOf(model)
                  .forEach(
                      (node, origin) ->
                          places
                              .computeIfAbsent(
                                  describe(origin, inPlaceOf(model, origin).isEmpty()),
                                  first -> new ArrayList<>())
                              .add(PeerPaths.nameOf(members, node)));
              return problem(model, Objects.requireNonNull(choices.get(model)), places);
            })
        .toList();
  }

  /** Names weights in a problem. */
  static String describe(ModelOrigin origin, boolean chosen) {
    return Objects.toString(origin.weights()) + (chosen ? " (used for embeddings)" : "");
  }

  /** Returns the problem of a model, from the nodes or engines that have each of its weights. */
  static Problem problem(String model, WeightsChoice choice, Map<String, List<String>> places) {
    String listed =
        places.entrySet().stream()
            .limit(MAX_NAMED_WEIGHTS)
            .map(
                each ->
                    each.getKey()
                        + " at "
                        + EngineOutages.join(each.getValue().stream().sorted().toList()))
            .collect(Collectors.joining("; "));
    if (choice.differsOnlyByRunner()) {
      return ProblemKind.VERSION_CONFLICT
          .of(
              model,
              "",
              "Ollama has %s as MLX on some machines and as GGUF on others, so an answer that breaks off cannot move between them: %s"
                  .formatted(model, listed),
              "chats use both forms, but embeddings use only one, and fail while its machines are away; for the same weights everywhere, delete those for MLX, and run `rhizome model load %s --on MACHINE`"
                  .formatted(model))
          .withSeverity(Severity.INFO);
    }
    return ProblemKind.VERSION_CONFLICT.of(
        model,
        "",
        "engines have different weights as %s: %s".formatted(model, listed),
        "give all of them the same weights, for example with `ollama pull` on each machine, or attach one kind under another name");
  }
}
