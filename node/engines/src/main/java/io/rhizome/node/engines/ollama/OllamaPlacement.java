// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementRule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the models that Placements name into this machine's Ollama, one at a time. It never
 * removes one. Thread-safe; does not block.
 */
final class OllamaPlacement {
  static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final Logger log = LoggerFactory.getLogger(OllamaPlacement.class);
  private static final Backoff RETRY_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(30), TimeUnit.MINUTES.toNanos(30));

  private final Supplier<MembershipView> membership;
  private final Function<Member, Place> places;
  private final Function<String, Optional<PlacementRule>> rules;
  private final LocalOllamas ollamas;
  private final OllamaModels models;
  private final OllamaPeers peers;
  private final Map<String, Failure> failures = new ConcurrentHashMap<>();

  /** The models that were short in the last round. One round may only see late gossip. */
  private Set<String> shortBefore = Set.of();

  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);

  private record Failure(String why, long pauseNanos, long atNanos) {}

  OllamaPlacement(
      Supplier<MembershipView> membership,
      Function<Member, Place> places,
      Function<String, Optional<PlacementRule>> rules,
      LocalOllamas ollamas,
      OllamaModels models,
      OllamaPeers peers) {
    this.membership = membership;
    this.places = places;
    this.rules = rules;
    this.ollamas = ollamas;
    this.models = models;
    this.peers = peers;
  }

  /** Returns whether this node would copy a model now. If not, the next candidate does. */
  boolean accepts(String model) {
    Failure failure = failures.get(model);
    return ollamas.receiver().isPresent()
        && (failure == null
            || ollamas.runtime().nanos() - failure.atNanos() >= failure.pauseNanos());
  }

  synchronized void runRound() {
    SortedMap<String, List<CopyShortage>> shortages =
        ollamas.receiver().isPresent() ? shortages(membership.get()) : new TreeMap<>();
    failures.keySet().retainAll(shortages.keySet());
    if (running.isDone()) {
      for (var entry : shortages.entrySet()) {
        String model = entry.getKey();
        if (shortBefore.contains(model) && accepts(model)) {
          running = running.thenCompose(done -> copyIfChosen(model, entry.getValue()));
        }
      }
    }
    shortBefore = shortages.keySet();
  }

  private SortedMap<String, List<CopyShortage>> shortages(MembershipView view) {
    SortedMap<String, List<CopyShortage>> all = new TreeMap<>();
    Holder.all(view)
        .filter(holder -> holder.member().status().usable())
        .map(Holder::model)
        .distinct()
        .filter(model -> ollamas.holding(model).isEmpty())
        .forEach(model ->
            rules
                .apply(model)
                .map(rule -> CopyShortage.find(model, rule, machines(model, view), view.self()))
                .filter(found -> !found.isEmpty())
                .ifPresent(found -> all.put(model, found)));
    return all;
  }

  /** A holder that is away counts, so that a laptop's nap causes no download. */
  private List<CopyShortage.Machine> machines(String model, MembershipView view) {
    Set<NodeId> holders =
        Holder.of(model, view).stream().map(Holder::id).collect(Collectors.toSet());
    return view.members().values().stream()
        .map(member -> {
          Place place = places.apply(member);
          return new CopyShortage.Machine(
              member.id(),
              PlacementNode.labels(member.state().labels(), place),
              place,
              member.status().usable(),
              holders.contains(member.id()));
        })
        .toList();
  }

  private CompletableFuture<Void> copyIfChosen(String model, List<CopyShortage> shortages) {
    CompletableFuture<Boolean> chosen = CompletableFuture.completedFuture(false);
    for (CopyShortage shortage : shortages) {
      chosen =
          chosen.thenCombine(
              isChosen(model, shortage.missing(), shortage.before()), Boolean::logicalOr);
    }
    return chosen
        .thenCompose(
            yes -> yes ? models.copy(model, step -> {}) : CompletableFuture.completedFuture(null))
        .exceptionally(error -> {
          onFailure(model, ApiErrors.of(error).message());
          return null;
        });
  }

  /** Asks the earlier candidates in turn, because gossip does not tell who has an Ollama. */
  private CompletableFuture<Boolean> isChosen(String model, int missing, List<NodeId> before) {
    if (missing == 0 || missing > before.size()) {
      return CompletableFuture.completedFuture(missing > 0);
    }
    return peers
        .accepts(before.get(0), model)
        .thenCompose(accepts ->
            isChosen(model, accepts ? missing - 1 : missing, before.subList(1, before.size())));
  }

  private void onFailure(String model, String why) {
    log.warn("cannot copy {} into Ollama for its Placement: {}", model, why);
    long now = ollamas.runtime().nanos();
    failures.compute(
        model,
        (name, last) ->
            new Failure(why, RETRY_NANOS.next(last == null ? 0 : last.pauseNanos()), now));
  }

  Optional<Problem> problem() {
    return failures.entrySet().stream()
        .min(Map.Entry.comparingByKey())
        .map(failed ->
            ProblemKind.OLLAMA_COPY.ofThisNode(
                "cannot copy %s into its Ollama, as a Placement asks: %s"
                    .formatted(failed.getKey(), failed.getValue().why()),
                "remove that cause; the node tries again, and `rhizome model load %s --on %s` does so at once"
                    .formatted(failed.getKey(), Problem.THIS_NODE)));
  }
}
