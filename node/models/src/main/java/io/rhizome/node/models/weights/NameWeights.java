// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.node.models.decisions.DecisionRegister;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The register's decisions on one name of an engine's model. Only engines of one kind can tell that
 * their weights differ, so the name has a {@link KeptWeights} for each kind, and a further one for
 * its vectors. Immutable.
 */
public final class NameWeights {
  /** The request header in which the entry node tells a holder its {@link #header}. */
  public static final String HEADER = "rhizome-kept-weights";

  static final String VECTORS = Weights.Source.VECTORS.label();

  /** The kind of the servers that do not tell their weights. */
  private static final String OTHER = "other";

  private static final List<String> KINDS =
      Stream.concat(Stream.of(Weights.Source.values()).map(Weights.Source::label), Stream.of(OTHER))
          .toList();

  /** A name without decisions. */
  public static final NameWeights NONE =
      new NameWeights(new DecisionRegister(List.of(), none -> {}), "");

  private final SortedMap<String, KeptWeights> byKind = new TreeMap<>();
  private final @Nullable KeptWeights vectors;
  private final String header;

  /** Reads the decisions on a name. */
  public NameWeights(DecisionRegister register, String name) {
    for (String kind : KINDS) {
      KeptWeights.of(register.get(Decision.Kind.WEIGHTS, name + "/" + kind), kind.equals(VECTORS))
          .ifPresent(kept -> byKind.put(kind, kept));
    }
    header =
        byKind.values().stream()
            .filter(kept -> kept.identity() != null)
            .map(kept -> kept.step() + "@" + kept.identity())
            .collect(Collectors.joining(","));
    vectors = byKind.remove(VECTORS);
  }

  public static String kindOf(@Nullable Weights weights) {
    return weights == null ? OTHER : weights.source().label();
  }

  public boolean isEmpty() {
    return byKind.isEmpty() && vectors == null;
  }

  /** Returns the decision for the kind of engine that has these weights. */
  public Optional<KeptWeights> forKindOf(@Nullable Weights weights) {
    return Optional.ofNullable(byKind.get(kindOf(weights)));
  }

  Collection<KeptWeights> ofAllKinds() {
    return byKind.values();
  }

  /** Returns the decision on the name's vectors; empty until it has made an embedding. */
  public Optional<KeptWeights> vectors() {
    return Optional.ofNullable(vectors);
  }

  /**
   * Returns whether this name gives the vectors that another keeps. Until it has made an embedding,
   * the weights of its engine tell.
   */
  public boolean hasVectorsOf(KeptWeights other, @Nullable Weights weights) {
    VectorFingerprint own = vectors == null ? null : vectors.vectors();
    return (own == null || other.vectors() == null)
        ? weights != null && weights.isExact() && weights.equals(other.weights())
        : own.matches(other.vectors());
  }

  /** Returns the earliest claim of any kind. Its weights make the name's first embedding. */
  public Optional<KeptWeights> first() {
    return byKind.values().stream()
        .filter(kept -> kept.sinceMillis() != KeptWeights.NO_RANK)
        .min(Comparator.comparingLong(KeptWeights::sinceMillis));
  }

  /** Returns the name's weights if these are known to differ from them. */
  public Optional<Weights> inPlaceOf(@Nullable Weights weights) {
    return weights == null
        ? Optional.empty()
        : forKindOf(weights).map(KeptWeights::weights).filter(weights::conflictsWith);
  }

  /**
   * Returns whether weights may make embeddings without a comparison of their vectors: at the
   * name's first embedding, and at a holder that compares none.
   *
   * @param holders the origins at all holders, which decide while the name is not claimed
   */
  public boolean embedsUnchecked(@Nullable Weights weights, Collection<ModelOrigin> holders) {
    return vectors()
        .or(this::first)
        .map(kept -> Objects.equals(kept.weights(), weights))
        .orElseGet(() -> isFirstChoice(weights, holders));
  }

  /**
   * Returns whether weights get a name that several holders had before anyone claimed it. The
   * weights of the most holders win, then the oldest. Release 0.6 made its embeddings with those.
   */
  static boolean isFirstChoice(@Nullable Weights weights, Collection<ModelOrigin> holders) {
    return weights == null || firstChoiceInPlaceOf(weights, holders).isEmpty();
  }

  /** Returns the weights that {@link #isFirstChoice} prefers to these. */
  public static Optional<Weights> firstChoiceInPlaceOf(
      Weights weights, Collection<ModelOrigin> holders) {
    Map<Weights, List<ModelOrigin>> rivals =
        holders.stream()
            .filter(each ->
                each.weights() != null && each.weights().source().comparesWith(weights.source()))
            .collect(Collectors.groupingBy(each -> Objects.requireNonNull(each.weights())));
    return rivals.entrySet().stream()
        .min(
            Comparator.comparingInt(
                    (Map.Entry<Weights, List<ModelOrigin>> each) -> -each.getValue().size())
                .thenComparingLong(each ->
                    each.getValue().stream()
                        .mapToLong(ModelOrigin::createdSeconds)
                        .min()
                        .orElseThrow())
                .thenComparing(each -> each.getKey().digest()))
        .map(Map.Entry::getKey)
        .filter(weights::conflictsWith);
  }

  /** The decisions with their steps, as in {@code 1@ollama:a80c4f17acd55265}; may be empty. */
  public String header() {
    return header;
  }

  /**
   * Returns what an entry node keeps in place of an identity, unless this node has a later
   * decision. So a holder that has not heard of a decision yet still obeys it.
   *
   * @param identity an engine's weights, or null for the vectors that this node keeps
   */
  public Optional<Weights> overruledBy(String entryHeader, @Nullable Weights identity) {
    if (entryHeader.equals(header)) {
      return Optional.empty();
    }
    KeptWeights own = identity == null ? vectors : byKind.get(kindOf(identity));
    Weights.Source source = identity == null ? Weights.Source.VECTORS : identity.source();
    Weights judged = identity == null && own != null ? own.identity() : identity;
    return Stream.of(entryHeader.split(",", KINDS.size()))
        .map(entry -> entry.split("@", 2))
        .filter(entry -> entry.length == 2 && entry[0].matches("\\d{1,18}"))
        .filter(entry -> own == null || Long.parseLong(entry[0]) >= own.step())
        .flatMap(entry -> Weights.parse(entry[1]).stream())
        .filter(kept -> kept.source() == source && (judged == null || kept.conflictsWith(judged)))
        .findFirst();
  }
}
