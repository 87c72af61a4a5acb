// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.placement;

import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.storage.CacheEviction;
import io.rhizome.simulator.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The model store and the memory of a simulated node. Operations run one at a time, as in the
 * daemon.
 */
final class SimModels {
  static final ModelProfile PROFILE = new ModelProfile("onnx", 20_000_000, 40_000_000, true);
  static final int CORES = 4;

  /** The maximum number of versions in a node's store. Gossip enforces its own limit of 512. */
  static final int MAX_STORED = 256;

  private static final long FETCH_NANOS = 500_000_000;
  private static final long LOAD_NANOS = 100_000_000;
  private static final String DIGEST = "1".repeat(64);

  private final Simulation simulation;
  private final PlacementPolicy policy;
  private final int memorySlots;
  private final Consumer<List<Residency>> advertise;
  private final SortedMap<String, Copy> copies = new TreeMap<>();
  private long busyUntilNanos;

  private static final class Copy {
    Residency.State state = Residency.State.STORED;
    double requests;
    long usedNanos;
  }

  SimModels(
      Simulation simulation,
      PlacementPolicy policy,
      int memorySlots,
      Consumer<List<Residency>> advertise) {
    this.simulation = simulation;
    this.policy = policy;
    this.memorySlots = memorySlots;
    this.advertise = advertise;
  }

  /** Returns a node's resources. The free and evictable memory is given in numbers of models. */
  static NodeResources resources(int free, int evictable, int stored) {
    return new NodeResources(
        CORES,
        free * PROFILE.memoryBytes(),
        evictable * PROFILE.memoryBytes(),
        0,
        Long.MAX_VALUE,
        MAX_STORED - stored,
        List.of(PROFILE.engine()),
        0,
        0);
  }

  NodeResources resources() {
    return resources(memorySlots - loaded(), evictable().size(), copies.size());
  }

  /** Puts files on the disk without serving them. */
  void store(List<String> models) {
    models.forEach(model -> copies.put(model, new Copy()));
    if (copies.size() > MAX_STORED) {
      throw new IllegalStateException("a node stores at most " + MAX_STORED + " versions");
    }
    advertise.accept(resident());
  }

  boolean has(String model) {
    return copies.containsKey(model);
  }

  boolean is(String model, Residency.State state) {
    Copy copy = copies.get(model);
    return copy != null && copy.state == state;
  }

  int loaded() {
    return (int)
        copies.values().stream().filter(copy -> copy.state == Residency.State.READY).count();
  }

  List<Residency> resident() {
    List<Residency> resident = new ArrayList<>();
    copies.forEach((model, copy) -> resident.add(new Residency(model, 1, DIGEST, copy.state)));
    return resident;
  }

  void countRequest(String model) {
    Copy copy = Objects.requireNonNull(copies.get(model));
    copy.requests = expectedRequests(copy) + 1;
    copy.usedNanos = simulation.nowNanos();
  }

  /**
   * Queues an operation that moves a copy to the given state.
   *
   * @param sourceReachable checked at the end of a fetch
   * @param ended called with the error, or with null on success
   */
  void change(
      String model,
      Residency.State state,
      BooleanSupplier sourceReachable,
      Consumer<@Nullable String> ended) {
    long now = simulation.nowNanos();
    busyUntilNanos =
        Math.max(now, busyUntilNanos)
            + (has(model) ? 0 : FETCH_NANOS)
            + (state == Residency.State.READY ? LOAD_NANOS : 0);
    simulation.after(
        Duration.ofNanos(busyUntilNanos - now),
        () -> ended.accept(finish(model, state, sourceReachable)));
  }

  private @Nullable String finish(
      String model, Residency.State state, BooleanSupplier sourceReachable) {
    if (!has(model) && copies.size() >= MAX_STORED) {
      return "the store is full";
    }
    if (!has(model) && !sourceReachable.getAsBoolean()) {
      return "no holder is reachable";
    }
    if (state == Residency.State.READY && !is(model, state) && !makeRoom()) {
      return "not enough memory";
    }
    copies.computeIfAbsent(model, fetched -> new Copy()).state = state;
    advertise.accept(resident());
    return null;
  }

  private boolean makeRoom() {
    Optional<List<String>> victims =
        CacheEviction.plan(
            PROFILE.memoryBytes(),
            (memorySlots - loaded()) * PROFILE.memoryBytes(),
            evictable(),
            simulation.nowNanos());
    for (String victim : victims.orElse(List.of())) {
      Objects.requireNonNull(copies.get(victim)).state = Residency.State.EVICTED;
    }
    return victims.isPresent();
  }

  private List<CacheEviction.Idle<String>> evictable() {
    List<CacheEviction.Idle<String>> idle = new ArrayList<>();
    copies.forEach(
        (model, copy) -> {
          if (copy.state == Residency.State.READY
              && policy.rule(model).map(PlacementRule::minimum).orElse(0) == 0) {
            idle.add(
                new CacheEviction.Idle<>(
                    model,
                    PROFILE.memoryBytes(),
                    LOAD_NANOS,
                    expectedRequests(copy),
                    copy.usedNanos));
          }
        });
    return idle;
  }

  private double expectedRequests(Copy copy) {
    return CacheEviction.decayed(copy.requests, simulation.nowNanos() - copy.usedNanos);
  }
}
