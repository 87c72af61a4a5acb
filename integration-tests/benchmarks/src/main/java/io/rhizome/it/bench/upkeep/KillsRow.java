// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.rhizome.it.LaterReleases;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanNode;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** The first node is killed at each step of its switch to a good release. */
final class KillsRow implements UpkeepRow {
  private static final Duration POLL = Duration.ofMillis(5);

  @Override
  public String name() {
    return "kills";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    b's processes get SIGKILL and are started again: while it fetches, while it unpacks, while the old
    release stops, while the new one starts, while that serves on trial, and once it has confirmed.
    The upgrade is stopped meanwhile, so that only b switches.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SmallFleet fleet, Scale scale) throws IOException, InterruptedException {
    LaterReleases.Tree release = fleet.releases().next();
    Path archive = fleet.releases().pack(release, ".tar");
    WanNode ship = fleet.ship();
    File incoming = ship.process().directory().resolve("models/incoming").toFile();
    Predicate<String> has = name -> SmallFleet.releaseFiles(ship).contains(name);
    try (Users users = new Users(fleet, this)) {
      fleet.upgrade(archive, "1m");
      kill(
          ship,
          "fetching",
          () -> Objects.requireNonNullElse(incoming.list(), new String[0]).length > 0);
      kill(ship, "unpacking", () -> has.test("draft"));
      kill(ship, "stopping", () -> has.test("trial.0"));
      fleet.tryToOperate("upgrade", "stop").orThrow();
      kill(ship, "starting", () -> has.test("trial.1"));
      kill(ship, "on trial", () -> has.test("trial.2") && has.test("serving"));
      kill(ship, "confirmed", () -> !SmallFleet.isOnTrial(ship));
      ship.awaitReady();
      return users
          .finish()
          .with(
              "not_upgraded",
              LaterReleases.versionOf(ship.process()).equals(release.version()) ? 0 : 1);
    }
  }

  private void kill(WanNode node, String step, Callable<Boolean> reached) throws IOException {
    Awaitility.await(step)
        .pollInSameThread()
        .pollInterval(POLL)
        .atMost(SmallFleet.ROW_LIMIT)
        .until(reached);
    List<ProcessHandle> children =
        ProcessHandle.of(node.process().pid()).stream().flatMap(ProcessHandle::children).toList();
    node.process().kill();
    children.forEach(child -> child.onExit().join());
    note("killed it: " + step);
    node.process().start();
  }
}
