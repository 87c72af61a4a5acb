// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** The mesh of a storm, and what has been done to it. */
public final class Stage {
  /** The time after a fault's end in which a node or a link may still be avoided. */
  public static final Duration GRACE = Duration.ofSeconds(20);

  private static final int MAX_REMOVED = 2;
  private static final Set<String> PERMANENT = Set.of("node-3", "node-5");

  private final World world;
  private final Mesh mesh;
  private final List<Outage> outages = new ArrayList<>();
  private final Set<MeshNode> removed = new LinkedHashSet<>();
  private final Set<MeshNode> retired = new LinkedHashSet<>();
  private final Set<MeshNode> awaited = new LinkedHashSet<>();
  private final Set<MeshNode> dismissed = new LinkedHashSet<>();

  /** The time at which a node last got a new key. */
  private final Map<MeshNode, Duration> keyTimes = new HashMap<>();

  /** The node of each attached engine. */
  private final List<MeshNode> engines = new ArrayList<>();

  private boolean stormy = true;
  private boolean voteAtRisk;

  public Stage(World world, Mesh mesh) {
    this.world = world;
    this.mesh = mesh;
  }

  public World world() {
    return world;
  }

  public Mesh mesh() {
    return mesh;
  }

  /** Returns whether the mesh has one or two nodes, and so a single voter. */
  public boolean isSmall() {
    return mesh.nodes().size() <= 2;
  }

  /** The nodes that never leave the mesh: node-3 and node-5, or all of a small one. */
  public List<MeshNode> permanent() {
    return mesh.nodes().stream()
        .filter(node -> isSmall() || PERMANENT.contains(node.name()))
        .toList();
  }

  /** Whether faults and operators' changes may still begin. */
  public boolean isStormy() {
    return stormy;
  }

  public void calm() {
    stormy = false;
  }

  /** Records an outage that begins now. */
  public Outage record(Outage outage) {
    outage.begin(world);
    outages.add(outage);
    if (mesh.isSparse()) {
      addLostWays();
    }
    return outage;
  }

  /** Lets the lasting outages separate all running nodes between which they leave no way. */
  private void addLostWays() {
    Reach reach = new Reach(this, world.now());
    for (MeshNode one : members()) {
      for (MeshNode other : members()) {
        if (reach.wasUp(one) && reach.wasUp(other) && !reach.hadWay(one, other, relay -> true)) {
          outages().forEach(outage -> outage.leavesNoWay(one, other));
        }
      }
    }
  }

  /** The outages that lasted at any moment from {@link #GRACE} before a time until now. */
  public List<Outage> outagesSince(Duration time) {
    return outages.stream()
        .filter(outage -> outage.overlaps(time.minus(GRACE), world.now()))
        .toList();
  }

  /** Counts the outages that have begun so far. */
  public int countOutages() {
    return outages.size();
  }

  /** The outages that last now. */
  public List<Outage> outages() {
    return outages.stream().filter(outage -> !outage.isOver()).toList();
  }

  /** Whether both nodes were up, and no fault separated them, from a time until now. */
  public boolean wasReachable(MeshNode from, MeshNode to, Duration since) {
    return !removed.contains(from)
        && !removed.contains(to)
        && outagesSince(since).stream()
            .noneMatch(
                outage -> outage.isDown(from) || outage.isDown(to) || outage.separates(from, to));
  }

  /**
   * Whether an operator may still take a node out. Four nodes stay, among them the one with a fixed
   * address and those that activities rely on.
   */
  public boolean mayRemove(MeshNode node) {
    return !voteAtRisk
        && !mesh.isSparse()
        && removed.size() < MAX_REMOVED
        && !removed.contains(node)
        && !permanent().contains(node);
  }

  /**
   * Whether a voter may lose its log. If a second vote is lost meanwhile, policy needs an operator.
   */
  public boolean mayRiskAVote() {
    return !isSmall() && !voteAtRisk && removed.isEmpty();
  }

  /** Records whether a voter has lost its log. No node is taken out meanwhile. */
  public void riskAVote(boolean now) {
    voteAtRisk = now;
  }

  /** Records that an operator takes a node out. Nothing is expected of it from now on. */
  public void remove(MeshNode node) {
    removed.add(node);
  }

  /** Takes a removal back, because the mesh refused it. */
  public void keep(MeshNode node) {
    removed.remove(node);
  }

  /** Records that {@code node replace-key} has succeeded. */
  public void noteNewKey(MeshNode node) {
    keyTimes.put(node, world.now());
  }

  /** Returns whether a node has kept its key from a time until now. */
  public boolean hasKeptItsKey(MeshNode node, Duration since) {
    return keyTimes.getOrDefault(node, Duration.ZERO).compareTo(since) <= 0;
  }

  /** Records that an activity has attached an engine to a node. */
  public void noteEngine(MeshNode node) {
    engines.add(node);
  }

  public int countEngines(MeshNode node) {
    return Collections.frequency(engines, node);
  }

  /** Records that a node has yet to join. It is no member until {@link #enroll}. */
  public void expect(MeshNode node) {
    awaited.add(node);
  }

  public void enroll(MeshNode node) {
    awaited.remove(node);
  }

  /** The nodes that belong to the mesh, whether they run or not. */
  public List<MeshNode> members() {
    return mesh.nodes().stream()
        .filter(node -> !removed.contains(node) && !awaited.contains(node))
        .toList();
  }

  /** Records that {@code node retire} has succeeded without {@code --force}. */
  public void noteRetired(MeshNode node) {
    retired.add(node);
  }

  /** Records that a node knows of its revocation, and has had time to stop its work. */
  public void noteDismissed(MeshNode node) {
    dismissed.add(node);
  }

  /** Whether a node must do no more work for the mesh. */
  public boolean isDismissed(MeshNode node) {
    return dismissed.contains(node);
  }

  /** Whether a node was taken out with no promise for what is on its disk. */
  public boolean isAbandoned(MeshNode node) {
    return removed.contains(node) && !retired.contains(node);
  }

  /** The members that are ready, and that no lasting fault stops. */
  public List<MeshNode> running() {
    return members().stream()
        .filter(
            node -> node.isReady() && outages().stream().noneMatch(outage -> outage.isDown(node)))
        .toList();
  }

  /** The members that are ready, and that no lasting fault touches. */
  public List<MeshNode> untouched() {
    return running().stream()
        .filter(node -> outages().stream().noneMatch(outage -> outage.victims().contains(node)))
        .toList();
  }

  public List<MeshNode> at(String site) {
    return members().stream().filter(node -> node.site().equals(site)).toList();
  }

  /** Runs a step again and again while the storm lasts, with random pauses around a mean. */
  public void repeat(Duration meanPause, Random random, World.Work step) throws Exception {
    world.pass(around(meanPause, random));
    while (stormy) {
      step.run();
      world.pass(around(meanPause, random));
    }
  }

  /** Returns between a half and one and a half of a time. */
  public static Duration around(Duration mean, Random random) {
    return Duration.ofNanos((long) (mean.toNanos() * (0.5 + random.nextDouble())));
  }

  public static <T> Optional<T> pick(Collection<T> choices, Random random) {
    return choices.isEmpty()
        ? Optional.empty()
        : Optional.of(List.copyOf(choices).get(random.nextInt(choices.size())));
  }
}
