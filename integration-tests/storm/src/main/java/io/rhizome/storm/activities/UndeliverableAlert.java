// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Turns a node off while the receiver of alerts fails. A node must then say that it cannot send. A
 * receiver's fault shows only if an alert waits for it, which random faults seldom bring about.
 */
final class UndeliverableAlert implements Fault {
  /** Covers gossip's suspicion, the rule's 30 s, and the time-out of a silent receiver. */
  private static final Duration PROBLEM_LIMIT = Duration.ofSeconds(90);

  private final List<Fault> receiverFaults;

  UndeliverableAlert(Collection<Fault> receiverFaults) {
    this.receiverFaults = List.copyOf(receiverFaults);
  }

  /** Records and ends its outages itself, so it returns none. */
  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    List<MeshNode> members = stage.members();
    if (members.size() < 2 || !stage.outages().isEmpty() || !stage.running().equals(members)) {
      return Optional.empty();
    }
    Fault ofReceiver = Stage.pick(receiverFaults, random).orElseThrow();
    Outage failing = stage.record(ofReceiver.strike(stage, random).orElseThrow());
    MeshNode victim = Stage.pick(stage.permanent(), random).orElseThrow();
    Outage away = stage.record(ProcessFaults.cutPower(stage, List.of(victim), random));
    if (!world.await(PROBLEM_LIMIT, () -> !stage.isStormy() || !stage.members().equals(members))) {
      if (isReported(stage)) {
        world.reached("a problem names a lasting fault: receiver");
      } else {
        world.violation("nothing is silent", failing + " while " + away + ", and no node says so");
      }
    }
    failing.end(world);
    away.end(world);
    return Optional.empty();
  }

  private static boolean isReported(Stage stage) {
    return stage.running().stream()
        .flatMap(node -> ListedProblems.at(stage.mesh(), node).stream())
        .anyMatch(listed -> listed.find("receiver-failing", "pager").isPresent());
  }
}
