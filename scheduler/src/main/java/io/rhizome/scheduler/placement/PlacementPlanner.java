// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Holders;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Decides which copies to add and which to unload. A pure function of its arguments.
 *
 * <p><b>Goals</b>, in this order: every minimum is met; the copies of the minimum share as few
 * failure domains as possible; requests neither wait nor travel far, and a site that runs a job has
 * its model; copies are on nodes that are idle, have the files, and are cheap.
 *
 * <p><b>Constraints.</b> No copy is added against an {@link Obstacle}. A copy is unloaded only if
 * it is not pinned and the remaining ones are served, reported and meet the minimum. A copy that
 * violates a Route does not wait for the minimum. The last copy of a model stays.
 *
 * <p><b>Algorithm.</b> A local search starts from the copies that exist, so nothing moves without a
 * reason. Its steps are those of facility location: add a copy, drop one, or at the maximum swap
 * one. All models reach their minimum before any gets more. Each move reserves its resources, so
 * later moves avoid that node. The last goal only chooses among nodes, except that cached models
 * leave a node that has far more than its neighbours.
 *
 * <p><b>Example.</b> A model with a minimum and maximum of 1 is in Berlin. Ten requests a second
 * begin to enter in Ohio, 100 ms away, which is one second of delay a second. The plan loads a copy
 * in Ohio and defers the unload in Berlin. The first plan that sees the new copy warm unloads the
 * old one.
 */
public final class PlacementPlanner {
  private final MeshLedger mesh;
  private final List<Move> moves = new ArrayList<>();
  private final List<Move> deferred = new ArrayList<>();
  private final List<PlacementPlan.Target> targets = new ArrayList<>();

  /** The versions of a model that are placed, that are retired, and that only need their files. */
  private record ModelSearch(
      List<VersionSearch> placed, List<VersionLedger> retired, List<StandbySearch> keptAsFiles) {
    static final ModelSearch NONE = new ModelSearch(List.of(), List.of(), List.of());
  }

  private PlacementPlanner(MeshLedger mesh) {
    this.mesh = mesh;
  }

  /** Plans for all models that these nodes hold and that policy has a rule for. */
  public static PlacementPlan plan(
      List<PlacementNode> nodes, SiteNetwork network, PlacementPolicy policy) {
    return new PlacementPlanner(new MeshLedger(nodes, network)).run(policy);
  }

  /**
   * Returns the reason why a node would get no copy for a job at its site, if there is one.
   *
   * @param profile the version's needs, as a node that has its files reports them
   */
  public static Optional<Obstacle> obstacleToFollowJob(
      List<PlacementNode> nodes,
      SiteNetwork network,
      PlacementRule rule,
      NodeId node,
      VersionKey key,
      ModelProfile profile) {
    MeshLedger mesh = new MeshLedger(nodes, network);
    VersionLedger version = mesh.version(key);
    version.addProfile(profile);
    VersionSearch search = new VersionSearch(mesh, version, rule);
    return mesh.nodes.stream()
        .filter(each -> each.node.id().equals(node))
        .findFirst()
        .map(search::obstacleToFollowJob);
  }

  private PlacementPlan run(PlacementPolicy policy) {
    List<ModelSearch> searches = new ArrayList<>();
    mesh.models.forEach((model, versions) ->
        policy.rule(model).ifPresent(rule -> searches.add(begin(model, versions, rule))));
    searches.forEach(this::finish);
    return new PlacementPlan(List.copyOf(moves), List.copyOf(deferred), List.copyOf(targets));
  }

  private ModelSearch begin(
      String model, SortedMap<Long, VersionLedger> versions, PlacementRule rule) {
    VersionLedger unversioned = versions.remove(0L);
    versions.values().removeIf(version -> version.replicas.isEmpty());
    if (versions.isEmpty()) {
      return ModelSearch.NONE;
    }
    ServedVersions served = rule.protects() ? new ServedVersions(versions) : null;
    SortedMap<Long, List<NodeLedger>> replacing =
        served == null
            ? currentOfEachGroup(versions, rule)
            : served.wanted(rule.versions().groups());
    SortedSet<Long> wanted = new TreeSet<>(replacing.keySet());
    if (wanted.isEmpty()) {
      return ModelSearch.NONE;
    }
    if (unversioned != null) {
      long current =
          served == null ? current(versions, wanted) : served.current(wanted).orElseThrow();
      unversioned.demand.forEach(mesh.version(new VersionKey(model, current))::addDemand);
    }
    PlacementRule.RolloutVersions rollout = rule.versions().rollout();
    if (rollout != null && !wanted.contains(rollout.other())) {
      VersionLedger other = versions.remove(rollout.other());
      if (other != null) {
        // A revert sends all traffic to the stable version at once.
        mesh.version(new VersionKey(model, rollout.stable())).addTrafficOf(other);
      }
    }
    List<VersionSearch> placed = new ArrayList<>();
    for (long version : wanted) {
      VersionSearch search =
          new VersionSearch(mesh, mesh.version(new VersionKey(model, version)), rule);
      search.reachMinimum(moves);
      search.replace(replacing.getOrDefault(version, List.of()), moves);
      placed.add(search);
    }
    List<VersionLedger> unused = new ArrayList<>(versions.values());
    unused.removeIf(version -> wanted.contains(version.key.version()) || !version.demand.isEmpty());
    List<VersionLedger> kept = served == null ? List.of() : served.keptAsFiles(wanted);
    return new ModelSearch(
        placed,
        unused,
        kept.stream()
            .map(version -> new StandbySearch(mesh, version, rule, new NodeFit(version, rule)))
            .toList());
  }

  private static SortedMap<Long, List<NodeLedger>> currentOfEachGroup(
      SortedMap<Long, VersionLedger> versions, PlacementRule rule) {
    SortedMap<Long, List<NodeLedger>> current = new TreeMap<>();
    for (List<Long> group : rule.versions().groups()) {
      current.put(
          current(versions, group.isEmpty() ? versions.keySet() : new TreeSet<>(group)), List.of());
    }
    return current;
  }

  private void finish(ModelSearch model) {
    for (VersionSearch search : model.placed()) {
      search.improve(moves);
      search.addUnloads(moves, deferred);
      targets.add(search.target());
    }
    model.keptAsFiles().forEach(search -> search.fetch().ifPresent(moves::add));
    for (VersionLedger version : model.retired()) {
      for (NodeLedger node : version.replicas.keySet()) {
        if (version.isMovable(node)) {
          boolean replaced = model.placed().stream().allMatch(search -> search.allowsUnload(node));
          (replaced ? moves : deferred).add(version.unload(node, Move.Reason.SUPERSEDED));
        }
      }
    }
  }

  /** The version of a group that routing prefers. */
  private static long current(SortedMap<Long, VersionLedger> versions, Set<Long> group) {
    if (group.size() == 1) {
      return group.iterator().next();
    }
    return new Holders(
            holders(versions, Replica.State::isServed),
            holders(versions, state -> !state.isServed()))
        .available(group)
        .get(0);
  }

  private static SortedMap<Long, List<NodeId>> holders(
      SortedMap<Long, VersionLedger> versions, Predicate<Replica.State> state) {
    SortedMap<Long, List<NodeId>> holders = new TreeMap<>();
    versions.forEach((number, version) ->
        holders.put(
            number, version.holders(state).stream().map(node -> node.node.id()).sorted().toList()));
    holders.values().removeIf(List::isEmpty);
    return holders;
  }
}
