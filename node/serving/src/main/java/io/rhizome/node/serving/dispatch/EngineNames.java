// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.scheduler.Load;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The names that the engines of the whole mesh use for their models. Gossip carries only mesh
 * names, so this class asks each advertising node once. The names of an absent node are kept, so
 * that they still lead to its model. Thread-safe.
 */
public final class EngineNames {
  private static final int MAX_QUERIES_PER_TICK = 16;
  private static final int MAX_NAMES = 16;
  private static final int MAX_NAME_LENGTH = 256;

  private final AttachedEngines engines;
  private final Forwarder forwarder;
  private final AbsentHolders absent;
  private final Map<Advertisement, List<String>> known = new ConcurrentHashMap<>();
  private final Queue<Advertisement> unknown = new ConcurrentLinkedQueue<>();
  private final AtomicInteger runningQueries = new AtomicInteger();
  private volatile Set<Advertisement> present = Set.of();
  private long seenVersion = -1;

  /** The results of {@link #shownName}; null after a change. Guarded by this object. */
  private @Nullable Map<String, String> shown;

  /** An advertised model. The digest changes with the engine's own name. */
  private record Advertisement(NodeId node, String model, String digest) {}

  EngineNames(AttachedEngines engines, Forwarder forwarder, AbsentHolders absent) {
    this.absent = absent;
    this.engines = engines;
    this.forwarder = forwarder;
  }

  /** Returns the names that this node's engines use for a model. */
  public List<String> local(String model) {
    return engines.ownNames(model);
  }

  /** Returns the names that any engine uses for a model, sorted. */
  public List<String> ownNames(String model) {
    return known.entrySet().stream()
        .filter(entry -> entry.getKey().model().equals(model))
        .flatMap(entry -> entry.getValue().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns the name by which people know a model: its engine's, such as {@code llama3.2:3b},
   * unless an operator has renamed it.
   */
  public String shownName(String model) {
    return shown().getOrDefault(model, model);
  }

  private synchronized Map<String, String> shown() {
    Map<String, String> names = shown;
    if (names == null) {
      Map<String, String> found = new HashMap<>();
      known.forEach((held, ownNames) ->
          ownNames.stream()
              .filter(own -> ModelNaming.meshName(own).equals(held.model()))
              .forEach(own ->
                  found.merge(
                      held.model(), own, BinaryOperator.minBy(Comparator.<String>naturalOrder()))));
      shown = found;
      return found;
    }
    return names;
  }

  private synchronized void onNamesChanged() {
    shown = null;
  }

  /**
   * Returns the mesh name of the model that an engine calls {@code ownName}, or else of one whose
   * name differs only in case, which Ollama ignores. Usable nodes win.
   */
  public Optional<String> meshName(String ownName) {
    String plain = ModelNaming.meshName(ownName);
    return meshName(ownName::equals)
        .or(() -> meshName(own -> ModelNaming.meshName(own).equalsIgnoreCase(plain)));
  }

  private Optional<String> meshName(Predicate<String> isOwnName) {
    return known.entrySet().stream()
        .filter(entry -> entry.getValue().stream().anyMatch(isOwnName))
        .map(Map.Entry::getKey)
        .min(
            Comparator.comparing((Advertisement each) -> !present.contains(each))
                .thenComparing(Advertisement::model))
        .map(Advertisement::model);
  }

  /** Follows the membership and sends due queries. Never call it concurrently. */
  void tick(MembershipView members) {
    if (members.version() != seenVersion) {
      seenVersion = members.version();
      Set<Advertisement> advertised = advertisements(members);
      present = advertised;
      Set<Advertisement> away =
          absent
              .all()
              .map(each ->
                  new Advertisement(
                      each.node(), each.model().model(), EngineResidency.identity(each.model())))
              .collect(Collectors.toSet());
      // An absent node that has not answered yet is asked when it returns.
      known
          .entrySet()
          .removeIf(entry ->
              !advertised.contains(entry.getKey())
                  && (entry.getValue().isEmpty() || !away.contains(entry.getKey())));
      advertised.stream()
          .filter(each -> known.putIfAbsent(each, List.of()) == null)
          .forEach(unknown::add);
      onNamesChanged();
    }
    for (int i = Math.min(MAX_QUERIES_PER_TICK, unknown.size()); i > 0; i--) {
      Advertisement next = unknown.remove();
      if (next.node().equals(members.self())) {
        known.replace(next, local(next.model()));
        onNamesChanged();
      } else if (known.containsKey(next)) {
        runningQueries.incrementAndGet();
        forwarder.probeLoad(next.node(), next.model(), "", new Query(next));
      }
    }
  }

  /** True while a query is under way, which a tick repeats if it fails. */
  public boolean awaitsAnswers() {
    return runningQueries.get() > 0;
  }

  /** True if queries wait for the next tick. */
  boolean hasQueries() {
    return !unknown.isEmpty();
  }

  private static Set<Advertisement> advertisements(MembershipView members) {
    Set<Advertisement> advertised = new HashSet<>();
    for (Member member : members.members().values()) {
      for (Residency held : member.state().models()) {
        if (member.status().usable() && EngineResidency.isEngineModel(held)) {
          advertised.add(
              new Advertisement(member.id(), held.model(), EngineResidency.identity(held)));
        }
      }
    }
    return advertised;
  }

  private final class Query implements Forwarder.LoadAnswer {
    private final Advertisement asked;

    Query(Advertisement asked) {
      this.asked = asked;
    }

    @Override
    public void onEngineNames(List<String> names) {
      known.replace(
          asked,
          names.stream()
              .filter(name -> name.length() <= MAX_NAME_LENGTH)
              .limit(MAX_NAMES)
              .toList());
      onNamesChanged();
    }

    @Override
    public void onLoad(Load load, HopReport.@Nullable Payload payload) {
      runningQueries.decrementAndGet();
    }

    @Override
    public void onNoResponse(String why) {
      unknown.add(asked);
      runningQueries.decrementAndGet();
    }
  }
}
