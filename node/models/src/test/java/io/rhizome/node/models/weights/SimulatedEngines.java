// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.DecisionRegister;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The attached engines of one simulated node, which all list one name, with their keeper. */
public final class SimulatedEngines {
  public static final String NAME = "assistant";

  private static final int ENGINES = 2;
  private static final List<Weights> WEIGHTS =
      IntStream.range(0, 3)
          .mapToObj(digit -> new Weights(Weights.Source.OLLAMA, ("" + digit).repeat(16)))
          .toList();
  private static final List<VectorFingerprint> VECTORS =
      IntStream.range(0, WEIGHTS.size()).mapToObj(SimulatedEngines::vectorsOf).toList();

  private final NodeId self;
  private final long clockOffsetMillis;
  private final List<Engine> engines = new ArrayList<>();

  /** The last advertisement of each peer. It outlasts a restart, as sightings do. */
  private final Map<NodeId, ModelOrigin> peers = new TreeMap<>();

  private DecisionRegister register;
  private WeightsKeeper keeper;
  private long ticks;

  private static final class Engine {
    /** The weights on its disk; null if it is not attached. */
    @Nullable Weights has;

    /** The weights that the node knows of; null until it has answered in this run. */
    @Nullable Weights listed;

    boolean up = true;
  }

  public SimulatedEngines(NodeId self, DecisionRegister register, Random random) {
    this.self = self;
    this.register = register;
    this.clockOffsetMillis = random.nextInt(1_000_000);
    this.keeper = new WeightsKeeper(self, register, List.of());
    IntStream.range(0, ENGINES).forEach(slot -> engines.add(new Engine()));
  }

  private static VectorFingerprint vectorsOf(int axis) {
    float[] vector = new float[WEIGHTS.size()];
    vector[axis] = 1;
    return VectorFingerprint.of(VectorFingerprint.TEXTS.stream().map(text -> vector).toList());
  }

  /** Starts the node again with the register and the memory that it had saved. */
  public void restart(DecisionRegister saved) {
    register = saved;
    keeper = new WeightsKeeper(self, saved, keeper.held());
    engines.forEach(engine -> engine.listed = null);
    review();
  }

  /** Learns of a peer's engines. A restarted peer advertises only those that have answered. */
  public void see(SimulatedEngines peer) {
    ModelOrigin before = peers.remove(peer.self);
    peer.own().stream()
        .map(WeightsKeeper.Listed::origin)
        .findFirst()
        .map(origin -> peer.keeper.heldWeights(NAME).map(ModelOrigin::of).orElse(origin))
        .filter(origin -> !peer.self.equals(self))
        .ifPresent(origin -> peers.put(peer.self, origin));
    if (!Objects.equals(before, peers.get(peer.self))) {
      review();
    }
  }

  /** Does something that must not move a name: an outage, a request, or a further engine. */
  public void disturb(Random random) {
    Engine engine = engines.get(random.nextInt(ENGINES));
    Weights listed = engine.listed;
    if (engine.has == null) {
      engine.has = random.nextInt(4) == 0 ? WEIGHTS.get(random.nextInt(WEIGHTS.size())) : null;
    } else if (random.nextBoolean()) {
      engine.up = !engine.up;
    } else if (engine.up && listed != null && kept().inPlaceOf(listed).isEmpty()) {
      keeper.onAnswer(NAME, listed);
      if (kept().vectors().isEmpty() && kept().embedsUnchecked(listed, holders().all())) {
        keeper.onVectors(NAME, listed, VECTORS.get(WEIGHTS.indexOf(listed)), nowMillis());
      }
    }
    review();
  }

  /** Pulls other weights into an engine, or may detach it. */
  public void change(Random random, boolean mayDetach) {
    Engine engine = engines.get(random.nextInt(ENGINES));
    if (mayDetach && random.nextInt(4) == 0) {
      engine.has = null;
      engine.listed = null;
    } else if (engine.has != null) {
      engine.has = WEIGHTS.get(random.nextInt(WEIGHTS.size()));
    }
    review();
  }

  /** Gives the name the weights of an engine, as {@code engine use} does. */
  public void choose(Random random) {
    Weights listed = engines.get(random.nextInt(ENGINES)).listed;
    if (listed != null) {
      keeper.choose(NAME, listed, VECTORS.get(WEIGHTS.indexOf(listed)), nowMillis());
      review();
    }
  }

  /** Ends all outages. */
  public void heal() {
    engines.forEach(engine -> engine.up = true);
    review();
  }

  /** Probes the engines, and lets the keeper decide. Call it after the register has changed. */
  public void review() {
    engines.stream().filter(engine -> engine.up).forEach(engine -> engine.listed = engine.has);
    if (!listsName() && keeper.held().isEmpty()) {
      return;
    }
    keeper.review(
        NAME, holders(), new WeightsKeeper.Facts(this::isSilent, node -> false, true, nowMillis()));
  }

  private boolean isSilent(String address) {
    Engine engine = address.isEmpty() ? null : engines.get(Integer.parseInt(address));
    return engine != null && engine.has != null && engine.listed == null;
  }

  private long nowMillis() {
    return clockOffsetMillis + ticks++;
  }

  private List<WeightsKeeper.Listed> own() {
    return IntStream.range(0, ENGINES)
        .filter(slot -> engines.get(slot).listed != null)
        .mapToObj(slot ->
            new WeightsKeeper.Listed("" + slot, ModelOrigin.of(engines.get(slot).listed), false))
        .toList();
  }

  private WeightsKeeper.Holders holders() {
    return new WeightsKeeper.Holders(own(), peers);
  }

  private NameWeights kept() {
    return new NameWeights(register, NAME);
  }

  public boolean listsName() {
    return engines.stream().anyMatch(engine -> engine.listed != null);
  }

  /** Returns the weights that the name has at this node. */
  public Optional<Weights> weights() {
    return kept().first().map(KeptWeights::weights);
  }

  /** Returns the vectors that the name has at this node. */
  public Optional<VectorFingerprint> vectors() {
    return kept().vectors().map(KeptWeights::vectors);
  }

  /** Returns the weights that the attached engines really have. */
  public List<Weights> attached() {
    List<Weights> all = new ArrayList<>();
    engines.forEach(engine -> Optional.ofNullable(engine.has).ifPresent(all::add));
    return all;
  }
}
