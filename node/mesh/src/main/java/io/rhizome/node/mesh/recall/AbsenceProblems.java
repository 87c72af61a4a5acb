// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.members.Weights;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports the nodes that are away, and the models that are down with them. */
public final class AbsenceProblems {
  /** The most problems of one kind. The status of a mesh that has lost a region stays small. */
  private static final int MAX_OF_A_KIND = 64;

  private static final int MAX_NAMED_HOLDERS = 4;

  private static final List<Weights.Source> DESKTOP_ENGINES =
      List.of(
          Weights.Source.OLLAMA,
          Weights.Source.OLLAMA_MLX,
          Weights.Source.LM_STUDIO,
          Weights.Source.GGUF);

  private AbsenceProblems() {}

  public static List<Problem> of(List<KnownMember> members) {
    List<KnownMember> absent = members.stream().filter(member -> !member.present()).toList();
    if (absent.isEmpty()) {
      return List.of();
    }
    // The problem of an absent site stands for its nodes, so these must not push out the others.
    Set<String> presentSites =
        members.stream()
            .filter(KnownMember::present)
            .map(KnownMember::site)
            .collect(Collectors.toSet());
    Set<String> unloaded = onlyStored(members);
    return Stream.concat(
            absent.stream()
                .sorted(Comparator.comparing(node -> !presentSites.contains(node.site())))
                .limit(MAX_OF_A_KIND)
                .map(node -> absentNode(node, unloaded)),
            lostHolders(members, absent).entrySet().stream()
                .limit(MAX_OF_A_KIND)
                .map(model -> downModel(model.getKey(), model.getValue(), absent)))
        .toList();
  }

  /** Finds the models of which present nodes have files, but serve no version. */
  private static Set<String> onlyStored(List<KnownMember> members) {
    Map<Boolean, Set<String>> byServed =
        members.stream()
            .filter(KnownMember::present)
            .flatMap(node -> node.models().stream())
            .filter(held -> !EngineResidency.isEngineModel(held))
            .collect(
                Collectors.partitioningBy(
                    held -> held.state().isServed(),
                    Collectors.mapping(Residency::model, Collectors.toSet())));
    Set<String> stored = new HashSet<>(byServed.getOrDefault(false, Set.of()));
    stored.removeAll(byServed.getOrDefault(true, Set.of()));
    return stored;
  }

  private static Problem absentNode(KnownMember node, Set<String> unloaded) {
    List<String> missed =
        node.models().stream()
            .filter(held -> held.state().isServed() && unloaded.contains(held.model()))
            .map(Residency::model)
            .distinct()
            .toList();
    String loss =
        missed.isEmpty()
            ? ""
            : "; other nodes only store %s, so requests may fail until one loads it"
                .formatted(Names.some(missed, MAX_NAMED_HOLDERS));
    String where = node.site().isEmpty() ? "" : " at site " + node.site();
    String when =
        node.lastSeenMillis() == 0
            ? ""
            : ", last seen "
                + Instant.ofEpochMilli(node.lastSeenMillis()).truncatedTo(ChronoUnit.SECONDS);
    return ProblemKind.NODE_ABSENT.of(
        node.name(),
        node.site(),
        "node " + node.name() + where + " is away" + when + loss,
        "start it, or remove it for good with `rhizome node retire " + node.name() + "`");
  }

  /** Finds the models that absent nodes served, and of which no present node has any version. */
  private static SortedMap<String, SortedSet<String>> lostHolders(
      List<KnownMember> members, List<KnownMember> absent) {
    SortedMap<String, SortedSet<String>> holders = new TreeMap<>();
    for (KnownMember node : absent) {
      node.models().stream()
          .filter(held -> held.state().isServed() && !maySleep(node, held))
          .forEach(held ->
              holders.computeIfAbsent(held.model(), name -> new TreeSet<>()).add(node.name()));
    }
    members.stream()
        .filter(KnownMember::present)
        .flatMap(node -> node.models().stream())
        .forEach(held -> holders.remove(held.model()));
    return holders;
  }

  /**
   * True for the model of a desktop's engine on a node without a site. That is a computer at home,
   * for which it is usual to sleep, so its own problem is enough.
   */
  private static boolean maySleep(KnownMember node, Residency held) {
    return node.site().isEmpty()
        && EngineResidency.weights(held)
            .filter(weights -> DESKTOP_ENGINES.contains(weights.source()))
            .isPresent();
  }

  private static Problem downModel(
      String model, SortedSet<String> holders, List<KnownMember> absent) {
    boolean ofEngine =
        absent.stream()
            .flatMap(node -> node.models().stream())
            .anyMatch(held -> held.model().equals(model) && EngineResidency.isEngineModel(held));
    String names = holders.stream().limit(MAX_NAMED_HOLDERS).collect(Collectors.joining(", "));
    return ProblemKind.MODEL_DOWN.of(
        model,
        "",
        "model %s is down: only absent nodes hold it (%s%s)"
            .formatted(model, names, holders.size() > MAX_NAMED_HOLDERS ? " and more" : ""),
        ofEngine
            ? "start one of them, or add the model to the engine of another node"
            : "start one of them, or push the model again");
  }
}
