// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;

/**
 * Restarts the two owners of an alert in the worst order, which random faults hardly ever find. The
 * second owner goes down with its delayed copy of the firing notice. It returns after the alert's
 * end, while the first owner is down.
 */
final class AlertOwnerRestarts implements Fault {
  private static final Duration NOTICE_LIMIT = Duration.ofSeconds(60);
  private static final Duration OWNERS_DIFFER = Duration.ofSeconds(5);

  /** The first owner returns after the second has sent its copy, and before it resolves that. */
  private static final Duration RETURN_DELAY = Duration.ofSeconds(20);

  private final Function<String, Optional<String>> sender;

  /** The hosts that have logged the alert of the absent site. */
  private final Set<Host> owners = new HashSet<>();

  private String subject = "";

  /**
   * Creates the fault.
   *
   * @param sender gives the node that reported a site's absence, while that alert is open
   */
  AlertOwnerRestarts(World world, Function<String, Optional<String>> sender) {
    this.sender = sender;
    world
        .journal()
        .onLog(event -> {
          if (event.getFormattedMessage().contains("fired: site-absent " + subject + " ")) {
            owners.add(Host.current());
          }
        });
  }

  /** Records and ends its outages itself, so it returns none. */
  @Override
  public Optional<Outage> strike(Stage stage, Random random) throws Exception {
    World world = stage.world();
    // An absent node would leave only one owner in a region of two.
    String site = Stage.pick(stage.mesh().sites(), random).orElseThrow();
    List<MeshNode> absent = stage.at(site);
    if (absent.isEmpty()
        || !stage.untouched().containsAll(absent)
        || sender.apply(site).isPresent()) {
      return Optional.empty();
    }
    subject = site;
    owners.clear();
    Outage cause = stage.record(ProcessFaults.cutPower(stage, absent, random));
    world.await(NOTICE_LIMIT, () -> sender.apply(site).isPresent() || !stage.isStormy());
    world.await(OWNERS_DIFFER, () -> owners.size() > 1);
    String firstName = sender.apply(site).orElse("");
    MeshNode second =
        stage.untouched().stream()
            .filter(node -> owners.contains(node.host()) && !node.name().equals(firstName))
            .findFirst()
            .orElse(null);
    if (second == null) {
      cause.end(world);
      return Optional.empty();
    }
    Outage ofSecond = stage.record(turnOff(stage, second, random));
    cause.end(world);
    world.await(NOTICE_LIMIT, () -> sender.apply(site).isEmpty() || !stage.isStormy());
    MeshNode first =
        stage.untouched().stream()
            .filter(node -> node.name().equals(firstName))
            .findFirst()
            .orElse(null);
    Outage ofFirst = first == null ? null : stage.record(turnOff(stage, first, random));
    ofSecond.end(world);
    if (ofFirst != null) {
      world.reached("both owners of an alert restart");
      world.await(RETURN_DELAY, () -> !stage.isStormy());
      ofFirst.end(world);
    }
    return Optional.empty();
  }

  private static Outage turnOff(Stage stage, MeshNode node, Random random) throws IOException {
    return ProcessFaults.cutPower(stage, List.of(node), random);
  }
}
