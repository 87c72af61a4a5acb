// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.simulator.mesh.NodePolicy;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import java.time.LocalTime;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/** The Placement documents of a simulated mesh. All nodes see a change at once. */
final class SimPlacementPolicy implements PlacementPolicy, SimulatedPolicy {
  /** The maximum number of resources in the policy store. Each enrolled node counts as one. */
  static final int MAX_RESOURCES = 10_000;

  static final String ALL_MODELS = "*";
  static final Predicate<Map<String, String>> ALL_NODES = labels -> true;

  private final Map<String, PlacementRule> rules = new LinkedHashMap<>();
  private int nodes;

  void enrollNode() {
    nodes++;
    checkLimit();
  }

  /** Applies a document for one model or for {@link #ALL_MODELS}. */
  void apply(String model, int min, int max) {
    rules.put(model, PlacementRule.of(new Quota(ALL_NODES, min, max)));
    checkLimit();
  }

  @Override
  public Optional<PlacementRule> rule(String model) {
    return Optional.ofNullable(rules.getOrDefault(model, rules.get(ALL_MODELS)));
  }

  @Override
  public boolean changes() {
    return true;
  }

  @Override
  public NodePolicy open(Routers routers, NodePolicy.Host host) {
    return new PlacedNodeRules(this, routers, host);
  }

  @Override
  public SiteFacts site(String name, LocalTime now, ToLongFunction<String> linkBytes) {
    return SiteFacts.NONE;
  }

  @Override
  public Map<String, LinkState> avoidedLinks(
      String site, LocalTime now, ToLongFunction<String> linkBytes) {
    return Collections.emptyMap();
  }

  @Override
  public void check(Routers routers) {}

  @Override
  public void checkNames(List<String> sites, List<String> models) {}

  private void checkLimit() {
    if (nodes + rules.size() > MAX_RESOURCES) {
      throw new IllegalStateException("policy takes at most " + MAX_RESOURCES + " resources");
    }
  }
}
