// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/**
 * Lets one node join, replaces one key, and takes one or two nodes out, in a seeded order. A small
 * mesh keeps its nodes.
 */
final class NodeChanges {

  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final Commands commands;
  private final PolicyWatch watch;
  private final NodeIds ids;
  private final RemovedNodes removed;
  private final Random random;
  private final List<CompletableFuture<Void>> followUps = new ArrayList<>();

  NodeChanges(
      Stage stage, Commands commands, PolicyWatch watch, NodeIds ids, RemovedNodes removed) {
    this.stage = stage;
    this.commands = commands;
    this.watch = watch;
    this.ids = ids;
    this.removed = removed;
    world = stage.world();
    mesh = stage.mesh();
    random = world.random("nodes");
  }

  void run() throws Exception {
    if (!stage.isSmall() && !mesh.isSparse()) {
      changeNodes();
    }
    // Faults may add work until the storm ends, and that work may add more.
    while (stage.isStormy() || !followUps.stream().allMatch(CompletableFuture::isDone)) {
      world.pass(Duration.ofSeconds(1));
    }
    followUps.forEach(CompletableFuture::join);
  }

  private void changeNodes() throws Exception {
    // The host exists before the first fault, so that each cut has it on one side.
    String site = Stage.pick(mesh.sites(), random).orElseThrow();
    MeshNode newcomer = mesh.add(mesh.host("node-" + (mesh.nodes().size() + 1), site), site);
    stage.expect(newcomer);
    List<World.Work> steps = new ArrayList<>(List.of(() -> join(newcomer), this::replaceKey));
    List<List<World.Work>> removals =
        List.of(
            List.of(this::retireTwo), List.of(() -> retire(), this::revoke), List.of(this::revoke));
    steps.addAll(Stage.pick(removals, random).orElseThrow());
    Collections.shuffle(steps, random);
    Duration meanPause =
        Duration.ofMinutes(Long.parseLong(world.option("minutes").orElseThrow()))
            .dividedBy(steps.size() + 2);
    for (World.Work step : steps) {
      if (!world.await(Stage.around(meanPause, random), () -> !stage.isStormy())) {
        step.run();
      }
    }
  }

  /** Starts work for whose end the storm waits. */
  void followUp(String name, World.Work work) {
    followUps.add(world.spawn(name, work));
  }

  /** Retires a node, unless too many are gone already. */
  void retire(MeshNode node) {
    if (stage.mayRemove(node)) {
      remove("retire", node);
    }
  }

  private void join(MeshNode node) throws Exception {
    long enrolled = commands.newestVersion();
    String token =
        commands
            .run(
                "token",
                "create",
                "--label",
                "site=" + node.site(),
                "--label",
                "region=" + node.site())
            .program()
            .out()
            .strip();
    if (random.nextBoolean()) {
      hide(node);
    }
    List<String> words = List.of("join", token, node.directory().toString(), "--name", node.name());
    commands.repeat(via -> new Program(world, node.host(), words), failed -> false);
    node.pin(ids.read(node));
    if (random.nextBoolean()) {
      new FirstDownload(stage, node, enrolled).interrupt(random);
    }
    startWithoutPolicy(node);
    stage.enroll(node);
    world.reached("a node joins");
    certify(node);
  }

  /** Puts a node behind a NAT for the rest of the storm. */
  private void hide(MeshNode node) {
    SimNetwork links = world.network().links();
    links.dialOutOnly(node.name(), true);
    Outage nat =
        new Outage("nat", node + " is behind a NAT", () -> links.dialOutOnly(node.name(), false));
    stage.record(nat.hides(List.of(node)));
    world.reached("a node joins from behind a NAT");
    followUps.add(
        world.spawn(
            "nat",
            () -> {
              while (stage.isStormy()) {
                world.pass(Duration.ofSeconds(1));
              }
              nat.end(world);
            }));
  }

  /** Starts a node, and waits until it has downloaded policy, for which it needs a majority. */
  private void startWithoutPolicy(MeshNode node) {
    Duration started = world.now();
    node.start();
    while (!node.isReady() || mesh.admin(node, "policy/status").isEmpty()) {
      Duration due = world.now().minus(PolicyWatch.ARRIVAL_LIMIT);
      boolean calm = commands.hasLongBeenCalm();
      if (!node.isRunning()
          || (due.compareTo(started) > 0 && (calm || watch.reachedMajority(node, due)))) {
        throw new IllegalStateException(node + " gets no policy: " + node.program());
      }
      world.pass(Duration.ofSeconds(1));
    }
  }

  private void certify(MeshNode node) {
    commands.run("node", "certify", node.name());
  }

  private void replaceKey() throws Exception {
    MeshNode node = awaitSpareVoter() ? Stage.pick(stage.untouched(), random).orElse(null) : null;
    if (node == null) {
      return;
    }
    node.program().process().terminate();
    Outage outage =
        new Outage(Commands.NEW_KEY, node + " stops for a new key", () -> startWithoutPolicy(node));
    stage.record(outage.stops(List.of(node)));
    if (!world.await(STOP_LIMIT, () -> !node.isRunning())) {
      world.violation("a node stops when it is told to", node.name());
      node.program().process().kill();
    }
    try {
      commands.repeat(
          via ->
              mesh.startCommand(
                  node.host(), via, "node", "replace-key", node.directory().toString()),
          failed -> false);
      node.pin(ids.read(node));
      stage.noteNewKey(node);
    } finally {
      outage.end(world);
    }
    world.reached("a node's key is replaced");
    certify(node);
  }

  /**
   * Waits until policy can lose a voter's key. Only {@code retire} checks that itself: if a
   * majority is revoked, the documented remedy is a recovery. Returns false if the storm ends
   * first.
   */
  private boolean awaitSpareVoter() {
    while (stage.isStormy() && (isRecovering() || !watch.canSpareAVoter())) {
      world.pass(Duration.ofSeconds(1));
    }
    return stage.isStormy();
  }

  private boolean isRecovering() {
    return stage.outages().stream().anyMatch(outage -> outage.kind().equals(Absences.RECOVERY));
  }

  private void revoke() throws IOException {
    Backup backup = Backup.take(stage, commands, "before-revocation");
    if (awaitSpareVoter()) {
      remove("revoke");
      backup.restore();
    }
  }

  private void retire() {
    remove("retire");
  }

  private void retireTwo() {
    CompletableFuture<Void> other = world.spawn("second-operator", () -> retire());
    retire();
    other.join();
    world.reached("two nodes retire at once");
  }

  private void remove(String verb) {
    Stage.pick(stage.members().stream().filter(stage::mayRemove).toList(), random)
        .ifPresent(node -> remove(verb, node));
  }

  private void remove(String verb, MeshNode node) {
    stage.remove(node);
    boolean[] away = {false};
    commands.runUnless(
        failed -> {
          away[0] = failed.program().out().contains("cannot be asked for its jobs");
          return away[0] || isRemoved(node, failed);
        },
        "node",
        verb,
        node.name());
    if (away[0]) {
      // An operator accepts the loss of a site's last node, which may never return.
      commands.runUnless(failed -> isRemoved(node, failed), "node", verb, node.name(), "--force");
    }

    if (verb.equals("retire")) {
      stage.noteRetired(node);
    }
    world.reached("node " + verb);
    followUps.add(world.spawn("removed-" + node, () -> removed.follow(node)));
  }

  /**
   * A run whose answer was lost has removed the node. A node with old policy may never have known
   * it.
   */
  private boolean isRemoved(MeshNode node, Commands.Run failed) {
    return failed.program().err().contains("no node '" + node + "' is enrolled")
        && mesh.admin(failed.via(), "policy/status")
            .filter(status -> status.path("age_millis").asLong(Long.MAX_VALUE) < 5_000)
            .isPresent();
  }
}
