// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.rollup.Rollups;
import io.rhizome.v1.MeshEvent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForeignEventsTest {
  private static final long HOUR = 500_000;
  private static final long NOW = HOUR * Minutes.PER_HOUR * Minutes.MILLIS;

  /**
   * Threat model: an enrolled node cannot "add events or live reports to its feeds in another
   * site's name".
   */
  @Test
  void aFeedBringsOnlyTheEventsThatItsSiteRecorded(@TempDir Path directory) throws IOException {
    ReportingNode owner =
        new ReportingNode(NodeId.ofPublicKey(new byte[1]), "n1", "rome", "eu", true, false);
    ReportOwners owners = new ReportOwners(List.of(owner), (site, other) -> false);
    FeedPage.Builder page = FeedPage.newBuilder();
    for (String site : List.of("oslo", "rome")) {
      page.addRecordsBuilder()
          .getEventBuilder()
          .setId(site.hashCode())
          .setTimeMillis(NOW)
          .setObserver("n1")
          .setObserverSite(site);
    }
    try (HistoryDirectory disk = new HistoryDirectory(directory)) {
      History history = History.open(disk, History.MAX_BYTES);
      Rollups rollups = new Rollups(owner, history, 1, NOW);
      for (long now = NOW; now < NOW + Minutes.MILLIS; now += 1_000) {
        for (Rollups.Pull pull : rollups.tick(now, owners)) {
          rollups.onPage(pull, page.build(), now);
        }
      }

      assertThat(history.events(HOUR))
          .extracting(event -> event.getObserverSite())
          .containsExactly("rome");
    }
  }

  @Test
  void aSiteNeitherNamesAnotherSitesNodeNorTakesTheIdOfItsEvent(@TempDir Path directory)
      throws IOException {
    ReportingNode keeper =
        new ReportingNode(NodeId.ofPublicKey(new byte[1]), "hq-1", "hq", "eu", true, false);
    ReportingNode ship =
        new ReportingNode(NodeId.ofPublicKey(new byte[2]), "ship-1", "ship", "eu", true, true);
    ReportOwners owners = new ReportOwners(List.of(keeper, ship), (site, other) -> false);
    FeedPage.Builder page = FeedPage.newBuilder();
    for (String observer : List.of("hq-1", "ship-1", "retired")) {
      page.addRecordsBuilder().setEvent(event(observer.hashCode(), observer, "ship"));
    }
    try (HistoryDirectory disk = new HistoryDirectory(directory)) {
      History history = History.open(disk, History.MAX_BYTES);
      Rollups rollups = new Rollups(keeper, history, 1, NOW);
      for (long now = NOW; now < NOW + Minutes.MILLIS; now += 1_000) {
        for (Rollups.Pull pull : rollups.tick(now, owners)) {
          rollups.onPage(pull, page.build(), now);
        }
      }
      rollups.addOwn(event("ship-1".hashCode(), "hq-1", "hq"));

      assertThat(history.events(HOUR))
          .extracting(event -> event.getObserver() + " at " + event.getObserverSite())
          .containsExactly("ship-1 at ship", "retired at ship", "hq-1 at hq");
    }
  }

  private static MeshEvent event(long id, String observer, String site) {
    return MeshEvent.newBuilder()
        .setId(id)
        .setTimeMillis(NOW)
        .setObserver(observer)
        .setObserverSite(site)
        .build();
  }
}
