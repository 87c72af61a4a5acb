// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.node.base.runtime.TestRuntimes;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.query.ReportReader;
import io.rhizome.v1.EventQuery;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReportHoldersTest {
  private static final NodeId PEER = NodeId.ofPublicKey(new byte[] {2});

  private final Semaphore cancellations = new Semaphore(0);
  private int calls;
  private long nanos;

  @Test
  void cancelsACallForEventsOrThePastAtTheLimitOfItsQuery() throws InterruptedException {
    ReportReader.Holders holders = holders();
    nanos += ReportHolders.HISTORY_LIMIT.toNanos() - 1;

    assertTimesOut(holders.events(PEER, EventQuery.getDefaultInstance()));
    assertTimesOut(
        holders.reports(PEER, HistoryQuery.newBuilder().addSites("a").setToMinute(5).build()));
    assertThat(cancellations.tryAcquire(2, 1, TimeUnit.MINUTES)).isTrue();
  }

  @Test
  void startsNoCallAfterTheLimitOfALiveQuery() {
    ReportReader.Holders holders = holders();
    nanos += ReportHolders.LIVE_LIMIT.toNanos();

    assertTimesOut(holders.reports(PEER, weekOfManySites().setLive(true).build()));
    assertThat(calls).isZero();
  }

  @Test
  void waitsLongerForAPeerThatMustReadMuchHistory() {
    ReportReader.Holders holders = holders();
    nanos += ReportHolders.HISTORY_LIMIT.toNanos();

    CompletableFuture<?> history = holders.reports(PEER, weekOfManySites().build());

    assertThat(calls).isOne();
    assertThat(history).isNotDone();
    history.cancel(false);
  }

  private static void assertTimesOut(CompletableFuture<?> answer) {
    assertThat(answer)
        .failsWithin(Duration.ofMinutes(1))
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(TimeoutException.class);
  }

  private static HistoryQuery.Builder weekOfManySites() {
    HistoryQuery.Builder query = HistoryQuery.newBuilder().setToMinute(TimeUnit.DAYS.toMinutes(7));
    for (int i = 0; i < 1_000; i++) {
      query.addSites("site-" + i);
    }
    return query;
  }

  @SuppressWarnings("NullAway") // Calls to a peer use neither the own history nor live reports.
  private ReportReader.Holders holders() {
    ReportingNode self =
        new ReportingNode(NodeId.ofPublicKey(new byte[] {1}), "self", "here", "", true, false);
    PeerCalls peers = new PeerCalls(peer -> new BusyLink());
    return new ReportHolders(self, null, null, peers, TestRuntimes.withNanos(() -> nanos))
        .forQuery();
  }

  /** Keeps each call open without an answer, as other traffic on a thin link does. */
  private final class BusyLink extends Channel {
    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new ClientCall<>() {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          calls++;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
          cancellations.release();
        }

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }

    @Override
    public String authority() {
      return "peer";
    }
  }
}
