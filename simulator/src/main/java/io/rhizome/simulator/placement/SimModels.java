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
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The model store and the memory of a simulated node. Operations run one at a time, as in the
 * daemon.
 */
public final class SimModels {
  /** The engine of all simulated models. */
  public static final String ENGINE = "onnx";

  public static final ModelProfile PROFILE = new ModelProfile(ENGINE, 20_000_000, 40_000_000, true);
  public static final int CORES = 4;

  /** The maximum number of versions in a node's store. Gossip enforces its own limit of 512. */
  static final int MAX_STORED = 256;

  private static final String DIGEST = "1".repeat(64);

  private final Simulation simulation;
  private final PlacementPolicy policy;
  private final int cores;
  private final long memoryBytes;
  private final Function<String, Costs> costs;
  private final Set<String> pinned = new TreeSet<>();
  private final Consumer<List<Residency>> advertise;
  private final SortedMap<String, Copy> copies = new TreeMap<>();
  private long busyUntilNanos;

  private static final class Copy {
    Residency.State state = Residency.State.STORED;
    double requests;
    long usedNanos;
  }

  /** The needs of a model. */
  public record Costs(ModelProfile profile, long loadNanos) {}

  /** Creates an empty store. A node without cores has no engine. */
  public SimModels(
      Simulation simulation,
      PlacementPolicy policy,
      int cores,
      long memoryBytes,
      Function<String, Costs> costs,
      Consumer<List<Residency>> advertise) {
    this.simulation = simulation;
    this.policy = policy;
    this.cores = cores;
    this.memoryBytes = memoryBytes;
    this.costs = costs;
    this.advertise = advertise;
  }

  /** Returns the resources of a node whose models have the {@link #PROFILE}. */
  public static NodeResources resources(int freeSlots, int stored) {
    return resources(CORES, freeSlots * PROFILE.memoryBytes(), 0, stored);
  }

  private static NodeResources resources(
      int cores, long freeBytes, long evictableBytes, int stored) {
    List<String> engines = cores == 0 ? List.of() : List.of(ENGINE);
    return new NodeResources(
        cores, freeBytes, evictableBytes, 0, Long.MAX_VALUE, MAX_STORED - stored, engines, 0, 0);
  }

  NodeResources resources() {
    long evictableBytes = evictable().stream().mapToLong(CacheEviction.Idle::bytes).sum();
    return resources(cores, freeBytes(), evictableBytes, copies.size());
  }

  ModelProfile profile(String model) {
    return costs.apply(model).profile();
  }

  private long freeBytes() {
    return memoryBytes
        - copies.keySet().stream()
            .filter(model -> is(model, Residency.State.READY))
            .mapToLong(model -> profile(model).memoryBytes())
            .sum();
  }

  /** Keeps placement from unloading a model. */
  public void pin(String model) {
    pinned.add(model);
  }

  /** Returns true if placement must not unload the model. */
  public boolean isPinned(String model) {
    return pinned.contains(model);
  }

  /** True if the store cannot take another model. */
  public boolean isFull() {
    return copies.size() >= MAX_STORED;
  }

  /** Puts files on the disk without serving them. */
  public void store(List<String> models) {
    models.forEach(model -> copies.put(model, new Copy()));
    if (copies.size() > MAX_STORED) {
      throw new IllegalStateException("a node stores at most " + MAX_STORED + " versions");
    }
    advertise.accept(resident());
  }

  /** Returns true if the files of a model are on the disk. */
  public boolean has(String model) {
    return copies.containsKey(model);
  }

  /** Returns true if there is a copy in this state. */
  public boolean is(String model, Residency.State state) {
    Copy copy = copies.get(model);
    return copy != null && copy.state == state;
  }

  /** Returns the number of models in memory. */
  public int loaded() {
    return (int)
        copies.values().stream().filter(copy -> copy.state == Residency.State.READY).count();
  }

  /** Returns the copies as the node advertises them. */
  public List<Residency> resident() {
    List<Residency> resident = new ArrayList<>();
    copies.forEach((model, copy) -> resident.add(new Residency(model, 1, DIGEST, copy.state)));
    return resident;
  }

  /** Counts a request, which makes an eviction less likely. */
  public void countRequest(String model) {
    Copy copy = Objects.requireNonNull(copies.get(model));
    copy.requests = expectedRequests(copy) + 1;
    copy.usedNanos = simulation.nowNanos();
  }

  /**
   * Queues an operation that moves a stored copy to the given state.
   *
   * @param ended called with the error, or with null on success
   */
  public void change(String model, Residency.State state, Consumer<@Nullable String> ended) {
    long now = simulation.nowNanos();
    busyUntilNanos =
        Math.max(now, busyUntilNanos)
            + (state == Residency.State.READY ? costs.apply(model).loadNanos() : 0);
    simulation.after(
        Duration.ofNanos(busyUntilNanos - now), () -> ended.accept(finish(model, state)));
  }

  private @Nullable String finish(String model, Residency.State state) {
    if (state == Residency.State.READY && !is(model, state) && !makeRoom(model)) {
      return "not enough memory";
    }
    Objects.requireNonNull(copies.get(model)).state = state;
    advertise.accept(resident());
    return null;
  }

  private boolean makeRoom(String model) {
    Optional<List<String>> victims =
        CacheEviction.plan(
            profile(model).memoryBytes(), freeBytes(), evictable(), simulation.nowNanos());
    for (String victim : victims.orElse(List.of())) {
      Objects.requireNonNull(copies.get(victim)).state = Residency.State.EVICTED;
    }
    return victims.isPresent();
  }

  private List<CacheEviction.Idle<String>> evictable() {
    List<CacheEviction.Idle<String>> idle = new ArrayList<>();
    copies.forEach((model, copy) -> {
      if (copy.state == Residency.State.READY
          && policy.rule(model).map(PlacementRule::minimum).orElse(0) == 0) {
        idle.add(
            new CacheEviction.Idle<>(
                model,
                profile(model).memoryBytes(),
                costs.apply(model).loadNanos(),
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
