// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.rollup.Rollups;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClockJumpTest {
  private static final long HOUR = 500_000;
  private static final long NOW = HOUR * Minutes.PER_HOUR * Minutes.MILLIS;
  private static final ReportingNode OWNER = node(1);
  private static final ReportingNode PEER = node(2);
  private static final ReportOwners OWNERS =
      new ReportOwners(List.of(OWNER, PEER), (site, other) -> false);

  private static ReportingNode node(int number) {
    NodeId id = NodeId.ofPublicKey(new byte[] {(byte) number});
    return new ReportingNode(id, "n" + number, "rome", "eu", true, false);
  }

  private static void pullForAMinute(Rollups owner, Rollups peer, long startMillis) {
    for (long now = startMillis; now < startMillis + Minutes.MILLIS; now += 1_000) {
      for (Rollups.Pull pull : owner.tick(now, OWNERS)) {
        Rollups asked = pull.peer().equals(PEER.id()) ? peer : owner;
        owner.onPage(pull, asked.onPull(OWNER.id(), pull.request()), now);
      }
    }
  }

  @Test
  void aReportFromTheFutureDoesNotHideWhichMinutesAreClosed(@TempDir Path directory)
      throws IOException {
    try (HistoryDirectory disk = new HistoryDirectory(directory)) {
      Rollups rollups = new Rollups(PEER, History.open(disk, History.MAX_BYTES), 1, NOW);
      long minute = Minutes.of(NOW);
      Report.Builder report = Report.newBuilder().setSite("rome").setNodeMinutes(1);

      rollups.addOwn(report.setMinute(minute + Minutes.PER_HOUR).build());
      rollups.addOwn(report.setMinute(minute).build());

      assertThat(rollups.hasOwnReport(minute)).isTrue();
      assertThat(rollups.hasOwnReport(minute + 1)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 30})
  void anOwnerFetchesWhatItRefusedWhileItsClockWasWrong(int errorDays, @TempDir Path directory)
      throws IOException {
    try (HistoryDirectory ownDisk = new HistoryDirectory(directory.resolve("owner"));
        HistoryDirectory peerDisk = new HistoryDirectory(directory.resolve("peer"))) {
      History history = History.open(ownDisk, History.MAX_BYTES);
      Rollups owner = new Rollups(OWNER, history, 1, NOW);
      Rollups peer = new Rollups(PEER, History.open(peerDisk, History.MAX_BYTES), 2, NOW);
      peer.addOwn(
          MeshEvent.newBuilder()
              .setId(1)
              .setTimeMillis(NOW)
              .setObserver("n2")
              .setObserverSite("rome")
              .build());

      pullForAMinute(owner, peer, NOW + Duration.ofDays(errorDays).toMillis());
      assertThat(history.events(HOUR)).isEmpty();
      pullForAMinute(owner, peer, NOW + Minutes.MILLIS);

      assertThat(history.events(HOUR)).hasSize(1);
    }
  }
}
