// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.upkeep;

import io.rhizome.it.LaterReleases;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A good release reaches all nodes, also that of a site which is away at first. */
final class GoodReleaseRow implements UpkeepRow {
  @Override
  public String name() {
    return "good";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    The first upgrade, to an archive in which every chunk of Rhizome's own jars differs. c is cut
    until the others run it. delta_share: the most IP bytes over a ship's uplink, both ways, from its
    wave or return until it runs the release, over the archive's size. voters_at_once: the samples,
    two a second, in which two voters were switching.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SmallFleet fleet, Scale scale) throws IOException, InterruptedException {
    LaterReleases.Tree release = fleet.releases().next();
    Path archive = fleet.releases().pack(release, ".tar.gz");
    WanNode away = fleet.mesh().nodeOn("c1");
    AtomicInteger overlaps = new AtomicInteger();
    try (Users users = new Users(fleet, this)) {
      away.host().site().cut();
      long before = bytesOf(fleet.ship());
      fleet.upgrade(archive, "1m");
      await(fleet, List.of(fleet.ship()), overlaps);
      long shipBytes = bytesOf(fleet.ship()) - before;
      await(fleet, fleet.office(), overlaps);
      before = bytesOf(away);
      away.host().site().restore();
      await(fleet, List.of(away), overlaps);
      long awayBytes = bytesOf(away) - before;
      int behind = 0;
      for (WanNode node : fleet.mesh().nodes()) {
        behind += LaterReleases.versionOf(node.process()).equals(release.version()) ? 0 : 1;
      }
      return users
          .finish()
          .with("not_upgraded", behind)
          .with("voters_at_once", overlaps.get())
          .with("package_bytes", (double) Files.size(archive))
          .with("b_bytes", (double) shipBytes)
          .with("c_bytes", (double) awayBytes)
          .with("delta_share", (double) Math.max(shipBytes, awayBytes) / Files.size(archive));
    } finally {
      away.host().site().restore();
    }
  }

  private static long bytesOf(WanNode ship) {
    return ship.host().site().bytesIn() + ship.host().site().bytesOut();
  }

  private void await(SmallFleet fleet, List<WanNode> nodes, AtomicInteger overlaps)
      throws IOException, InterruptedException {
    double seconds =
        ThreeSites.secondsUntil(
            SmallFleet.ROW_LIMIT,
            () -> {
              if (fleet.office().stream().filter(SmallFleet::isOnTrial).count() > 1) {
                overlaps.incrementAndGet();
              }
              if (fleet.mesh().nodes().stream()
                  .flatMap(node -> SmallFleet.releaseFiles(node).stream())
                  .anyMatch(name -> name.startsWith("failed."))) {
                throw new IllegalStateException("a node has gone back: " + fleet.status());
              }
              return nodes.stream()
                  .allMatch(node -> SmallFleet.releaseFiles(node).contains("current"));
            });
    if (Double.isNaN(seconds)) {
      throw new IllegalStateException("the upgrade is stuck: " + fleet.status());
    }
    note(
        "%s confirmed after %.0f s"
            .formatted(nodes.stream().map(node -> node.host().name()).toList(), seconds));
  }
}
