// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placers.GuardedPlacer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The requirements of policy for one model.
 *
 * @param nodes selects the nodes that may hold a copy; rules that share this object share its
 *     evaluation
 * @param quotas bounds that hold together
 * @param routes the residency zones, tiers and security level that its requests are bound to
 * @param device gives the device for a node's labels
 * @param protects true if the rule only protects what operators serve: {@link ServedVersions}
 *     chooses the versions, and {@link StandbySearch} keeps their files on two nodes
 * @param placer chooses the holders within these limits; null for the planner's own search
 */
public record PlacementRule(
    Predicate<Map<String, String>> nodes,
    List<Quota> quotas,
    RouteRules routes,
    Function<Map<String, String>, DeviceKind> device,
    Versions versions,
    boolean protects,
    @Nullable GuardedPlacer placer) {

  /** A rule that decides by itself which versions are served. */
  public PlacementRule(
      Predicate<Map<String, String>> nodes,
      List<Quota> quotas,
      RouteRules routes,
      Function<Map<String, String>, DeviceKind> device,
      Versions versions) {
    this(nodes, quotas, routes, device, versions, false, null);
  }

  /** Returns this rule as one that only protects. */
  public PlacementRule protecting() {
    return new PlacementRule(nodes, quotas, routes, device, versions, true, null);
  }

  /** Returns this rule with another placer. A rule that only protects takes none. */
  public PlacementRule placedBy(@Nullable GuardedPlacer other) {
    return protects
        ? this
        : new PlacementRule(nodes, quotas, routes, device, versions, false, other);
  }

  /** Returns this rule with only those quotas that pass a test. */
  PlacementRule withQuotas(Predicate<Quota> kept) {
    return new PlacementRule(
        nodes, quotas.stream().filter(kept).toList(), routes, device, versions, protects, placer);
  }

  /** True if some of the bounds hold at each site. */
  public boolean hasSiteQuotas() {
    return quotas.stream().anyMatch(Quota::perSite);
  }

  /** True if the copies on a node with these labels are planned for its site alone. */
  public boolean isPerSite(Map<String, String> labels) {
    return quotas.stream().anyMatch(quota -> quota.perSite() && quota.nodes().test(labels));
  }

  /** The kind of device that a copy has to run on. */
  public enum DeviceKind {
    ANY,
    CPU,
    GPU
  }

  /**
   * The versions to place. Copies of others are unloaded once nobody needs them.
   *
   * @param groups the current version of each group is placed; an empty group stands for all
   *     versions
   * @param rollout null if the model has no rollout
   */
  public record Versions(List<List<Long>> groups, @Nullable RolloutVersions rollout) {
    /** The version that answers requests that name none. */
    public static final Versions CURRENT = new Versions(List.of(List.of()), null);

    /** True if only a running rollout needs this version, so placement does not move its copies. */
    public boolean isOnTrial(long version) {
      return rollout != null
          && rollout.running()
          && rollout.other() == version
          && groups.stream().noneMatch(group -> group.contains(version));
    }
  }

  /**
   * The two versions of a rollout.
   *
   * @param stable the version that placement maintains, for the traffic of both
   * @param other the version that the rollout loads and unloads itself
   * @param running true until the rollout has a verdict
   */
  public record RolloutVersions(long stable, long other, boolean running) {
    /** Creates the versions of a rollout that has a verdict. */
    public RolloutVersions(long stable, long other) {
      this(stable, other, false);
    }
  }

  /** Returns this rule for the stable version of a rollout, and for the groups that exclude it. */
  public PlacementRule under(RolloutVersions rollout) {
    List<List<Long>> groups = new ArrayList<>(versions.groups());
    groups.removeIf(group -> group.isEmpty() || group.contains(rollout.stable()));
    groups.add(List.of(rollout.stable()));
    return new PlacementRule(
        nodes, quotas, routes, device, new Versions(groups, rollout), protects, placer);
  }

  /** Returns this rule for other versions; see {@link Versions}. */
  public PlacementRule withGroups(List<List<Long>> groups) {
    return new PlacementRule(
        nodes, quotas, routes, device, new Versions(groups, versions.rollout()), protects, placer);
  }

  /** A rule with one quota and no other limits. */
  public static PlacementRule of(Quota quota) {
    return new PlacementRule(
        quota.nodes(), List.of(quota), RouteRules.NONE, labels -> DeviceKind.ANY, Versions.CURRENT);
  }

  /** The reason why a copy on a node does not count; null if it does. */
  public @Nullable Obstacle obstacleToCount(Map<String, String> labels, Place place) {
    return nodes.test(labels) ? Obstacle.toHold(routes, place, false) : Obstacle.NOT_SELECTED;
  }

  /** The largest minimum of the quotas. With 0, nodes may evict every copy from memory. */
  public int minimum() {
    int minimum = 0;
    for (Quota quota : quotas) {
      minimum = Math.max(minimum, quota.min());
    }
    return minimum;
  }
}
