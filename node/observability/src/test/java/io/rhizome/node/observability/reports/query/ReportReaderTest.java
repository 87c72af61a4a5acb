// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReportReaderTest implements ReportReader.Holders {
  private static final long NOW_MILLIS = 1_800_000_000_000L;

  private final List<CompletableFuture<ReportAnswer>> calls = new ArrayList<>();
  private final List<CompletableFuture<?>> turns = new ArrayList<>();

  @Override
  public CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query) {
    CompletableFuture<ReportAnswer> call = new CompletableFuture<>();
    calls.add(call);
    return call;
  }

  @Override
  public CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call) {
    CompletableFuture<?> turn = call.copy();
    turns.add(turn);
    return turn;
  }

  private static ReportingNode node(String name, String site) {
    NodeId id = NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
    return new ReportingNode(id, name, site, "", true, false);
  }

  /** Asks for a site of two nodes, which are its only holders: the asking node keeps nothing. */
  private CompletableFuture<ReportAnswer> readOtherSite(boolean metered) {
    NodeId self = NodeId.ofPublicKey(new byte[1]);
    ReportOwners owners =
        new ReportOwners(
            List.of(
                new ReportingNode(self, "self", "here", "", false, false),
                node("one", "there"),
                node("two", "there")),
            (from, to) -> metered);
    return new ReportReader(self, owners, this, NOW_MILLIS, Runnable::run)
        .read(ReportQuery.newBuilder().setSite("there").setLive(true).build());
  }

  @Test
  void asksOneHolderIfItAnswersInTime() {
    CompletableFuture<ReportAnswer> answer = readOtherSite(false);

    calls.get(0).complete(ReportAnswer.getDefaultInstance());

    assertThat(answer).isCompletedWithValueMatching(all -> all.getMissingCount() == 0);
    assertThat(calls).hasSize(1);
  }

  @Test
  void answersFromTheNextHolderWhileTheFirstIsSilent() {
    CompletableFuture<ReportAnswer> answer = readOtherSite(false);

    turns.get(0).complete(null);
    calls.get(1).complete(ReportAnswer.getDefaultInstance());

    assertThat(answer).isCompletedWithValueMatching(all -> all.getMissingCount() == 0);
  }

  @Test
  void waitsForASlowHolderIfTheOthersFail() {
    CompletableFuture<ReportAnswer> answer = readOtherSite(false);

    turns.get(0).complete(null);
    calls.get(1).completeExceptionally(new IOException());
    assertThat(answer).isNotDone();
    calls.get(0).complete(ReportAnswer.getDefaultInstance());

    assertThat(answer).isCompletedWithValueMatching(all -> all.getMissingCount() == 0);
  }

  @Test
  void asksOneHolderAtATimeAcrossAMeteredLinkAndNamesTheGap() {
    CompletableFuture<ReportAnswer> answer = readOtherSite(true);

    assertThat(turns).isEmpty();
    calls.get(0).completeExceptionally(new IOException());
    calls.get(1).completeExceptionally(new IOException());

    assertThat(answer).isCompletedWithValueMatching(all -> all.getMissingCount() == 1);
  }
}
