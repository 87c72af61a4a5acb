// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Nodes that end, freeze or lose power, and start again. */
public final class ProcessFaults {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  private static final String FREEZE = "SIGSTOP to ";
  private static final Set<String> OF_THE_MACHINE = Set.of("disk", "clock");

  private ProcessFaults() {}

  public static Map<String, Fault> all() {
    return Map.of(
        "kill", one(ProcessFaults::kill),
        "stop", one(ProcessFaults::stop),
        "freeze", one(ProcessFaults::freeze),
        "power", one(ProcessFaults::cutPower),
        "site-power", ProcessFaults::cutPowerOfSite,
        "all-power", (stage, random) -> cutPowerOfAll(stage, stage.members(), random));
  }

  private interface Blow {
    Outage strike(Stage stage, List<MeshNode> nodes, Random random) throws IOException;
  }

  private static Fault one(Blow blow) {
    return (stage, random) -> {
      List<MeshNode> ailing = new ArrayList<>(restartable(stage));
      ailing.removeAll(stage.untouched());
      // A start on a faulty disk or under a wrong clock would be rare by chance alone.
      Optional<MeshNode> victim =
          Stage.pick(ailing.isEmpty() ? restartable(stage) : ailing, random);
      return victim.isEmpty()
          ? Optional.empty()
          : Optional.of(blow.strike(stage, List.of(victim.get()), random));
    };
  }

  /** The running nodes that no fault touches, or only one of their disk or clock. */
  private static List<MeshNode> restartable(Stage stage) {
    return stage.running().stream()
        .filter(node -> faultsOf(stage, node).allMatch(OF_THE_MACHINE::contains))
        .toList();
  }

  private static Stream<String> faultsOf(Stage stage, MeshNode node) {
    return stage.outages().stream()
        .filter(outage -> outage.victims().contains(node))
        .map(Outage::kind);
  }

  static Outage kill(Stage stage, List<MeshNode> nodes, Random random) {
    nodes.forEach(node -> node.program().process().kill());
    return absent(stage, "kill -9 of ", nodes);
  }

  private static Outage stop(Stage stage, List<MeshNode> nodes, Random random) {
    nodes.forEach(node -> node.program().process().terminate());
    return absent(stage, "SIGTERM to ", nodes);
  }

  private static Outage freeze(Stage stage, List<MeshNode> nodes, Random random) {
    nodes.forEach(node -> node.program().process().freeze());
    return new Outage(
            "process", FREEZE + nodes, () -> nodes.forEach(node -> node.program().process().thaw()))
        .stops(nodes)
        .namedBy(names(nodes));
  }

  private static Optional<Outage> cutPowerOfSite(Stage stage, Random random) throws IOException {
    return cutPowerOfAll(
        stage, stage.at(Stage.pick(stage.mesh().sites(), random).orElseThrow()), random);
  }

  private static Optional<Outage> cutPowerOfAll(Stage stage, List<MeshNode> nodes, Random random)
      throws IOException {
    return !nodes.isEmpty() && restartable(stage).containsAll(nodes)
        ? Optional.of(cutPower(stage, nodes, random))
        : Optional.empty();
  }

  /** Turns hosts off, and lets their disks lose what was not synced. */
  public static Outage cutPower(Stage stage, List<MeshNode> nodes, Random random)
      throws IOException {
    for (MeshNode node : nodes) {
      node.host().powerOff();
      if (node.disk().loseUnsynced(random) > 0) {
        stage.world().reached("a loss of power drops unsynced writes");
      }
    }
    return absent(stage, "loss of power at ", nodes);
  }

  private static Outage absent(Stage stage, String what, List<MeshNode> nodes) {
    return new Outage("process", what + nodes, () -> restart(stage, nodes))
        .stops(nodes)
        .namedBy(names(nodes));
  }

  /**
   * Starts nodes that are stopped or stopping, and waits until those that are members are ready.
   */
  public static void restart(Stage stage, List<MeshNode> nodes) {
    World world = stage.world();
    for (MeshNode node : nodes) {
      if (!world.await(STOP_LIMIT, () -> !node.isRunning())) {
        world.violation("a node stops when it is told to", node.name());
        node.program().process().kill();
      }
      faultsOf(stage, node)
          .filter(OF_THE_MACHINE::contains)
          .forEach(kind -> world.reached("a node starts with a faulty " + kind));
      node.start();
    }
    for (MeshNode node : nodes) {
      if (!node.awaitReady(START_LIMIT) && stage.members().contains(node)) {
        world.violation("a node starts again", node.program().toString());
      }
    }
  }

  /** Returns whether the nodes of an outage lose their memory. */
  public static boolean endsTheProcess(Outage outage) {
    return outage.kind().equals("process") && !outage.toString().startsWith(FREEZE);
  }

  static List<String> names(List<MeshNode> nodes) {
    return nodes.stream().map(MeshNode::name).toList();
  }
}
