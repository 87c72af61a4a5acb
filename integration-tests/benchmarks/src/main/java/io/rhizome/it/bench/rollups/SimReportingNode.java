// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.query.HistoryQueries;
import io.rhizome.node.observability.reports.rollup.MemberEvents;
import io.rhizome.node.observability.reports.rollup.Rollups;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** A simulated node from start to stop, which drives the state machines as the daemon does. */
final class SimReportingNode {
  final ReportingNode self;
  final MemoryDisk disk;
  final Rollups rollups;
  private final History history;
  private final MemberEvents members;
  private final SplittableRandom random;
  private long openMinute;

  SimReportingNode(ReportingNode self, MemoryDisk disk, SplittableRandom random, long nowMillis) {
    this.self = self;
    this.disk = disk;
    this.random = random;
    try {
      history = History.open(disk, History.MAX_BYTES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    rollups = new Rollups(self, history, random.nextLong(), nowMillis);
    members = new MemberEvents(self.id());
    openMinute = Minutes.of(nowMillis);
  }

  /** Runs one second. At the end of a minute, {@code load} adds that minute's requests. */
  List<Rollups.Pull> tick(long nowMillis, ReportOwners owners, Consumer<OpenMinute> load) {
    members
        .tick(nowMillis, owners, node -> false, node -> 0)
        .forEach(seen ->
            record(seen.timeMillis(), seen.kind(), seen.subject(), seen.site(), seen.text()));
    if (Minutes.of(nowMillis) > openMinute) {
      OpenMinute counts = new OpenMinute();
      load.accept(counts);
      Report.Builder own =
          counts
              .take(peer -> owners.node(peer).orElseThrow().site())
              .setSite(self.site())
              .setNodeMinutes(1)
              .setExpectedNodeMinutes(1)
              .setReportedMinutes(1);
      rollups.addOwn(
          new ReportSum()
              .add(own.build())
              .toReport(self.site())
              .setMinute(openMinute)
              .setMinutes(1)
              .build());
      openMinute = Minutes.of(nowMillis);
    }
    return rollups.tick(nowMillis, owners);
  }

  void record(long timeMillis, String kind, String subject, String site, String text) {
    rollups.addOwn(
        MeshEvent.newBuilder()
            .setId(random.nextLong())
            .setTimeMillis(timeMillis)
            .setKind(kind)
            .setSubject(subject)
            .setSite(site)
            .setText(text)
            .setObserver(self.name())
            .setObserverSite(self.site())
            .build());
  }

  HistoryQueries answers(ReportOwners owners) {
    return new HistoryQueries(history, owners, rollups::firstMinute);
  }
}
