// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.node.models.decisions.DecisionRegister;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes this node's decisions on the names of engines' models. Not thread-safe; does no IO.
 *
 * <pre>
 * the name's weights   event                                           the name then has
 * none                 an engine lists the name                        that engine's weights
 * any                  all engines that had them have changed or gone  none, until the next claim
 * any                  an operator chooses an engine                   that engine's weights
 *
 * the name's vectors
 * none                 its first weights make an embedding             those vectors
 * any                  an operator chooses an engine                   that engine's vectors
 * </pre>
 *
 * <p>A node that sees no holder of some weights cannot conclude that they are gone: it may be new,
 * or cut off. So only a node whose own engine had them releases them, and it remembers that across
 * restarts. If peers still have the weights then, it awaits their change: a peer that merely stops
 * advertising them may have restarted before its engine. Any holder of the name releases weights
 * once the node that claimed them is revoked.
 */
public final class WeightsKeeper {
  /** The value of a decision that frees the name for the next claim. */
  private static final String RELEASED = "";

  /** Begins a {@link Held#engine} that is the id of a peer. */
  private static final String PEER = "peer ";

  private final NodeId self;
  private final DecisionRegister register;
  private final Set<Held> held;

  /**
   * The memory that an engine of this node had a name's weights.
   *
   * @param engine its address; once it is known not to have them, empty or a peer that is awaited
   * @param weights as in {@link Weights#toString}; empty if it did not tell them
   */
  public record Held(String name, String engine, String weights) {
    /** Returns whether the name waits only for other nodes. */
    public boolean awaitsPeer() {
      return engine.startsWith(PEER);
    }
  }

  /**
   * A model that an engine of this node lists, or listed before its outage.
   *
   * @param pooled whether it claims no name, as a model that an operator has named
   */
  public record Listed(String engine, ModelOrigin origin, boolean pooled) {}

  /**
   * The holders of one name, as this node sees them.
   *
   * @param peers the origins that other nodes advertise, or advertised before they went away
   */
  public record Holders(List<Listed> own, Map<NodeId, ModelOrigin> peers) {
    public List<ModelOrigin> all() {
      return Stream.concat(own.stream().map(Listed::origin), peers.values().stream()).toList();
    }
  }

  /**
   * The inputs of a review besides the holders.
   *
   * @param isSilent tests for an engine that has not listed its models since the node started
   * @param heard whether the node has its peers' decisions
   */
  public record Facts(
      Predicate<String> isSilent, Predicate<NodeId> isRevoked, boolean heard, long nowMillis) {}

  public WeightsKeeper(NodeId self, DecisionRegister register, Collection<Held> saved) {
    this.self = self;
    this.register = register;
    this.held = new LinkedHashSet<>(saved);
  }

  /** The state to save. Its names need a {@link #review} even if no engine lists them. */
  public List<Held> held() {
    return List.copyOf(held);
  }

  /** Returns a name's weights if an engine here has them, or had them before it fell silent. */
  public Optional<Weights> heldWeights(String name) {
    return held.stream()
        .filter(each -> each.name().equals(name) && !each.engine().isEmpty() && !each.awaitsPeer())
        .flatMap(each -> Weights.parse(each.weights()).stream())
        .findFirst();
  }

  /** Releases and claims a name, as its holders require. */
  public void review(String name, Holders holders, Facts facts) {
    remember(name, holders, facts);
    if (!facts.heard()) {
      return;
    }
    NameWeights before = new NameWeights(register, name);
    for (KeptWeights kept : before.ofAllKinds()) {
      if (isGone(name, kept, holders, facts)) {
        release(key(name, NameWeights.kindOf(kept.weights())));
      }
    }
    for (Listed listed : holders.own()) {
      Weights weights = listed.origin().weights();
      if (!listed.pooled() && mayClaim(name, weights, holders)) {
        // Weights that follow others inherit their rank among the kinds.
        claim(
            name,
            weights,
            before.forKindOf(weights).map(KeptWeights::sinceMillis).orElse(facts.nowMillis()));
      }
    }
    remember(name, holders, facts);
  }

  private void remember(String name, Holders holders, Facts facts) {
    NameWeights now = new NameWeights(register, name);
    List<Held> before = held.stream().filter(each -> each.name().equals(name)).toList();
    held.removeIf(each -> each.name().equals(name));
    for (KeptWeights kept : now.ofAllKinds()) {
      String weights = Objects.toString(kept.weights(), "");
      Set<String> places = new TreeSet<>();
      before.stream()
          .filter(earlier -> earlier.weights().equals(weights))
          .forEach(earlier ->
              places.add(mayHave(earlier.engine(), kept, holders, facts) ? earlier.engine() : ""));
      holders.own().stream()
          .filter(own -> Objects.equals(own.origin().weights(), kept.weights()))
          .forEach(own -> places.add(own.engine()));
      if (places.stream().anyMatch(place -> !place.isEmpty() && !place.startsWith(PEER))) {
        places.removeIf(place -> place.isEmpty() || place.startsWith(PEER));
      } else if (!places.isEmpty()) {
        holders.peers().entrySet().stream()
            .filter(peer -> mayBe(kept, peer.getValue()))
            .forEach(peer -> places.add(PEER + peer.getKey()));
      }
      places.forEach(place -> held.add(new Held(name, place, weights)));
    }
  }

  private static boolean mayHave(String place, KeptWeights kept, Holders holders, Facts facts) {
    if (place.startsWith(PEER)) {
      NodeId peer = NodeId.parse(place.substring(PEER.length()));
      ModelOrigin origin = holders.peers().get(peer);
      return origin == null ? !facts.isRevoked().test(peer) : mayBe(kept, origin);
    }
    return facts.isSilent().test(place)
        || holders.own().stream()
            .anyMatch(own -> own.engine().equals(place) && mayBe(kept, own.origin()));
  }

  /** llama.cpp tells the weights only while a model is loaded. */
  private static boolean mayBe(KeptWeights kept, ModelOrigin origin) {
    Weights weights = kept.weights();
    return Objects.equals(weights, origin.weights())
        || (origin.weights() == null && weights != null && weights.source() == Weights.Source.GGUF);
  }

  private boolean isGone(String name, KeptWeights kept, Holders holders, Facts facts) {
    String weights = Objects.toString(kept.weights(), "");
    List<Held> own =
        held.stream()
            .filter(each -> each.name().equals(name) && each.weights().equals(weights))
            .toList();
    return (!own.isEmpty() || facts.isRevoked().test(Objects.requireNonNull(kept.node())))
        && own.stream().allMatch(each -> each.engine().isEmpty())
        && holders.peers().values().stream().noneMatch(origin -> mayBe(kept, origin));
  }

  /** The name's first claim is made against all weights that can be compared, MLX included. */
  private boolean mayClaim(String name, @Nullable Weights weights, Holders holders) {
    NameWeights now = new NameWeights(register, name);
    String kind = NameWeights.kindOf(weights);
    return now.forKindOf(weights).isEmpty()
        && NameWeights.isFirstChoice(
            weights,
            holders.all().stream()
                .filter(each ->
                    now.first().isEmpty() || NameWeights.kindOf(each.weights()).equals(kind))
                .toList());
  }

  private void claim(String name, @Nullable Weights weights, long sinceMillis) {
    Decision.Key key = key(name, NameWeights.kindOf(weights));
    put(key, new KeptWeights(stepAfter(key, false), sinceMillis, weights, self, null));
  }

  /** Notes that an engine answers for a name. */
  public void onAnswer(String name, @Nullable Weights weights) {
    new NameWeights(register, name)
        .forKindOf(weights)
        .filter(kept -> !kept.isUsed() && Objects.equals(kept.weights(), weights))
        .ifPresent(kept ->
            put(
                key(name, NameWeights.kindOf(weights)),
                new KeptWeights(kept.step() + 1, kept.sinceMillis(), weights, kept.node(), null)));
  }

  /** Gives a name the vectors of its first embedding, unless it has some. */
  public void onVectors(
      String name, @Nullable Weights weights, VectorFingerprint vectors, long nowMillis) {
    Decision.Key key = key(name, NameWeights.VECTORS);
    if (new NameWeights(register, name).vectors().isEmpty()) {
      put(key, new KeptWeights(stepAfter(key, true), nowMillis, weights, null, vectors));
    }
  }

  /** Leaves a name's first embedding to other weights, if its first ones make no embeddings. */
  public void onNoVectors(String name, @Nullable Weights weights, Holders holders) {
    NameWeights now = new NameWeights(register, name);
    if (now.vectors().isEmpty()
        && holders.all().stream().anyMatch(other -> !Objects.equals(other.weights(), weights))) {
      now.first()
          .filter(first -> Objects.equals(first.weights(), weights))
          .ifPresent(first ->
              put(
                  key(name, NameWeights.kindOf(weights)),
                  new KeptWeights(
                      first.step() + 2, KeptWeights.NO_RANK, weights, first.node(), null)));
    }
  }

  /**
   * Gives a name the weights that an operator has chosen.
   *
   * @param vectors null if they are not known, so that the next embedding decides them
   */
  public void choose(
      String name, @Nullable Weights weights, @Nullable VectorFingerprint vectors, long nowMillis) {
    NameWeights before = new NameWeights(register, name);
    long since = before.first().map(first -> first.sinceMillis() - 1).orElse(nowMillis);
    Decision.Key key = key(name, NameWeights.kindOf(weights));
    put(key, new KeptWeights(stepAfter(key, true), since, weights, self, null));
    Decision.Key ofVectors = key(name, NameWeights.VECTORS);
    if (vectors != null) {
      put(ofVectors, new KeptWeights(stepAfter(ofVectors, true), since, weights, null, vectors));
    } else if (before.vectors().isPresent()) {
      release(ofVectors);
    }
  }

  private void release(Decision.Key key) {
    register.merge(new Decision(key, 0, stepAfter(key, false), RELEASED));
  }

  /** A claim shares the step of the release before it, over which its longer value wins. */
  private long stepAfter(Decision.Key key, boolean used) {
    Decision last = register.get(key.kind(), key.name());
    long next =
        last == null ? 0 : last.value().equals(RELEASED) ? last.step() : (last.step() | 1) + 1;
    return used ? next | 1 : next;
  }

  private void put(Decision.Key key, KeptWeights kept) {
    register.merge(kept.toDecision(key));
  }

  private static Decision.Key key(String name, String kind) {
    return new Decision.Key(Decision.Kind.WEIGHTS, name + "/" + kind);
  }
}
