// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.query.ReportReader;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads the reports and events of the mesh from their holders.
 *
 * @param blocking merges the answers, which may be large
 */
record RolledUpReports(
    ReportOwnerView view, ReportHolders holders, MinuteReporter own, Executor blocking)
    implements MeshReports {
  @Override
  public CompletableFuture<ReportAnswer> read(ReportQuery query) {
    return withReader(reader -> reader.read(query));
  }

  @Override
  public CompletableFuture<EventAnswer> events(EventQuery query) {
    return withReader(reader -> reader.events(query));
  }

  private <T> CompletableFuture<T> withReader(Function<ReportReader, CompletableFuture<T>> read) {
    ReportReader.Holders asked = holders.forQuery();
    return CompletableFuture.completedFuture(holders.self().id())
        .thenApply(self ->
            new ReportReader(self, view.get(), asked, holders.runtime().wallMillis(), blocking))
        .thenCompose(read);
  }

  @Override
  public ReportOwners owners() {
    return view.get();
  }

  @Override
  public void contribute(Consumer<Report.Builder> contributor) {
    own.addContributor(contributor);
  }

  @Override
  public void watchNodes(Consumer<List<Report>> watcher) {
    holders.driver().watchNodes(watcher);
  }

  @Override
  public boolean maySeeSamples(NodeId node) {
    return view.maySeeSamples(node);
  }
}
