// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Chunker;
import io.rhizome.store.Digest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.swarm.DownloadStep.Ask;
import io.rhizome.store.swarm.DownloadStep.Tell;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Single transitions. The simulator's {@code DownloadSimulationTest} runs whole swarms. */
class DownloadTest {
  private static final int BLOCK = PartialFile.BLOCK_BYTES;
  private static final long MILLISECOND = 1_000_000L;
  private static final DownloadConfig CONFIG = DownloadConfig.DEFAULT;

  private final SwarmPeer one = holder(1);
  private final SwarmPeer two = holder(2);
  private final PartialFile.Contents onDisk = new PartialFile.Contents(new BitSet());
  private final List<NodeId> unanswering = new ArrayList<>();
  private final List<Ask> open = new ArrayList<>();
  private final List<DownloadStep> taken = new ArrayList<>();

  @SuppressWarnings("NullAway.Init") // Each test calls start().
  private Download download;

  private Offer.Kind answer = Offer.Kind.COMPLETE;
  private String site = "";
  private boolean matches = true;
  private boolean verifies = true;
  private long now;

  @Test
  void requestsOnlyWhatIsNotOnDiskAndCompletesWithTheLastChunk() {
    onDisk.chunks().set(0);
    onDisk.begunBytes().put(1, BLOCK);
    start(2, 3 * BLOCK, one);

    assertThat(download.bytesHere()).isEqualTo(4 * BLOCK);
    assertThat(open).extracting(Ask::chunk).containsOnly(1);
    assertThat(open).extracting(Ask::offset).containsExactly(BLOCK, 2 * BLOCK);
    deliver(false);
    assertThat(taken).endsWith(new DownloadStep.Verify(1), new DownloadStep.Complete());
  }

  @Test
  void requestsNoMoreWhileTooManyChunksAwaitVerification() {
    verifies = false;
    start(64, Chunker.TARGET_BYTES, one);
    while (!open.isEmpty()) {
      deliver(false);
    }

    assertThat(download.bytesHere()).isLessThan(CONFIG.maxBytesInFlight() + Chunker.MAX_BYTES);
    act(download.onVerified(now, 0, true));
    act(download.onVerified(now, 1, true));
    assertThat(open).isNotEmpty();
  }

  @Test
  void awaitsTheVerificationOfItsLastChunkAfterItsLastPeerIsGone() {
    verifies = false;
    start(2, BLOCK, one);
    deliver(false);

    act(download.onVerified(now, 0, false));
    assertThat(taken).noneMatch(DownloadStep.Failed.class::isInstance);
    act(download.onVerified(now, 1, true));

    assertThat(download.holdings().have().stream()).containsExactly(1);
    assertThat(taken).endsWith(new DownloadStep.Failed(one.id().shortName() + " sent wrong bytes"));
  }

  @Test
  void failsWithAReasonIfTheOnlyPeerSendsWrongBytes() {
    matches = false;
    start(1, 2 * BLOCK, one);

    deliver(false);

    assertThat(taken)
        .endsWith(
            new DownloadStep.Banned(one.id(), 0),
            new DownloadStep.Failed(one.id().shortName() + " sent wrong bytes"));
  }

  @Test
  void blamesNoPeerForAChunkThatItSentOnlyInPart() {
    onDisk.begunBytes().put(0, BLOCK);
    matches = false;
    start(1, 2 * BLOCK, one);

    deliver(false);

    assertThat(taken).noneMatch(DownloadStep.Banned.class::isInstance);
    assertThat(open).extracting(Ask::offset).startsWith(0);
  }

  @Test
  void backsOffFromARefusingPeerAndFinallyBansIt() {
    start(1, 2 * BLOCK, one);

    for (int refusal = 0; refusal < CONFIG.maxRefusals(); refusal++) {
      act(download.onFailure(now, open.get(0), "no such file", true));
      assertThat(open).isEmpty();
      pass((CONFIG.restNanos() << refusal) - 1);
      assertThat(open).isEmpty();
      pass(1);
    }

    assertThat(taken).endsWith(new DownloadStep.Failed(one.id().shortName() + ": no such file"));
  }

  @Test
  void keepsTryingAPeerThatIsOutOfReachUntilItsPatienceEnds() {
    start(1, 2 * BLOCK, one);

    while (now < CONFIG.patienceNanos()) {
      assertThat(taken).noneMatch(DownloadStep.Failed.class::isInstance);
      if (!open.isEmpty()) {
        act(download.onFailure(now, open.get(0), "connection refused", false));
      }
      pass(1_000 * MILLISECOND);
    }

    assertThat(taken).last().isInstanceOf(DownloadStep.Failed.class);
  }

  @Test
  void doesNotTimeOutAnAnswerThatKeepsArriving() {
    start(1, BLOCK, one);
    Ask slow = open.get(0);

    for (int i = 0; i < 10; i++) {
      pass(CONFIG.stallNanos() - 1);
      download.onProgress(now, slow);
    }
    assertThat(open).containsExactly(slow);

    pass(CONFIG.stallNanos());
    assertThat(taken).contains(new DownloadStep.Cancel(slow));
  }

  @Test
  void givesTheRestOfAStalledChunkToAnotherPeerAndIgnoresLateAnswers() {
    start(1, 2 * BLOCK, one, two);
    act(download.onRange(now, open.remove(0), new Arrival(now, 0, false)));
    Ask late = open.get(0);

    pass(CONFIG.stallNanos() / 10);

    assertThat(open).singleElement().returns(two.id(), Ask::peer).returns(BLOCK, Ask::offset);
    assertThat(download.onRange(now, late, new Arrival(now, 0, false))).isEmpty();
  }

  @Test
  void reassignsTheChunksOfADepartedPeer() {
    start(1, 2 * BLOCK, one);

    act(download.onPeers(now, List.of(two)));

    assertThat(open).extracting(Ask::peer).containsExactly(two.id(), two.id());
  }

  @Test
  void neverHasMoreBytesInFlightThanItsLimit() {
    start(200, Chunker.TARGET_BYTES, one, two);

    assertThat(mostInFlight(false))
        .isBetween(CONFIG.maxBytesInFlight(), CONFIG.maxBytesInFlight() + Chunker.TARGET_BYTES);
  }

  @Test
  void fetchesAboutOneChunkAtATimeWhileLocalRequestsAreQueued() {
    start(50, Chunker.TARGET_BYTES, one, two);
    download.requestsWait(true);

    assertThat(mostInFlight(false)).isLessThan(2L * Chunker.TARGET_BYTES);
  }

  @Test
  void fetchesAboutOneChunkAtATimeFromABusyPeer() {
    start(50, Chunker.TARGET_BYTES, one);

    assertThat(mostInFlight(true)).isLessThan(2L * Chunker.TARGET_BYTES);
  }

  @Test
  void recoversTheRangesOfALostPeerInAFullNeighbourhood() {
    BitSet first = new BitSet();
    first.set(0);
    answer = Offer.Kind.BUSY;
    start(2, 2 * BLOCK, one);
    SwarmPeer lost = new SwarmPeer(two.id(), "", 0, false);
    List<DownloadStep> steps =
        new ArrayList<>(download.onHoldings(now, lost, new Holdings(first, new BitSet(), 1)));
    now += 1_000 * MILLISECOND;
    steps.addAll(download.onTick(now));
    Ask ask = (Ask) steps.stream().filter(Ask.class::isInstance).findFirst().orElseThrow();
    Tell tell = (Tell) steps.stream().filter(Tell.class::isInstance).findFirst().orElseThrow();
    taken.addAll(download.onFailure(now, tell, "connection reset", false));
    for (int i = 3; i < 100; i++) {
      SwarmPeer caller = new SwarmPeer(holder(i).id(), "", 0, false);
      taken.addAll(download.onHoldings(now, caller, Holdings.NONE));
    }

    assertThat(download.onFailure(now, ask, "connection reset", false))
        .contains(new DownloadStep.Cancel(ask));
  }

  @Test
  void waitsOnlyBrieflyForASilentNodeOfItsSiteIfTheFileIsSmall() {
    site = "here";
    SwarmPeer silent = new SwarmPeer(two.id(), site, 0, false);
    unanswering.add(silent.id());

    start(1, 100 * BLOCK, one, silent);
    pass(500 * MILLISECOND);
    assertThat(open).as("of a large file").isEmpty();

    now = 0;
    start(1, BLOCK, one, silent);
    pass(500 * MILLISECOND);
    assertThat(open).singleElement().returns(one.id(), Ask::peer);
  }

  @Test
  void waitsOnlyBrieflyForTheClaimOfANodeOfItsSiteIfTheFileIsSmall() {
    site = "here";
    SwarmPeer mate = new SwarmPeer(two.id(), site, 0, false);
    unanswering.add(mate.id());
    BitSet claimed = new BitSet();
    claimed.set(0);
    start(1, BLOCK, one, mate);

    while (open.isEmpty()) {
      act(download.onHoldings(now, mate, new Holdings(new BitSet(), claimed, now)));
      pass(100 * MILLISECOND);
    }

    assertThat(now).isBetween(1_000 * MILLISECOND, 3_000 * MILLISECOND);
  }

  private long mostInFlight(boolean requestsWait) {
    long most = 0;
    while (!open.isEmpty()) {
      most = Math.max(most, open.stream().mapToLong(Ask::length).sum());
      deliver(requestsWait);
    }
    assertThat(taken).endsWith(new DownloadStep.Complete());
    return most;
  }

  private void start(int chunks, int chunkBytes, SwarmPeer... peers) {
    Digest any = Digest.sha256(new byte[0]);
    ChunkIndex index =
        new ChunkIndex(
            IntStream.range(0, chunks)
                .mapToObj(i -> new Chunk((long) i * chunkBytes, chunkBytes, any))
                .toList());
    download =
        new Download(
            holder(0).id(), site, index, onDisk, CONFIG, new RateCap(0, 0), new Random(1), 0);
    act(download.onPeers(now, List.of(peers)));
  }

  /** Answers all open requests after a millisecond. */
  private void deliver(boolean requestsWait) {
    now += MILLISECOND;
    for (Ask ask : List.copyOf(open)) {
      open.remove(ask);
      act(download.onRange(now, ask, new Arrival(now, 0, requestsWait)));
    }
  }

  private void pass(long nanos) {
    now += nanos;
    act(download.onTick(now));
  }

  private void act(List<DownloadStep> steps) {
    taken.addAll(steps);
    for (DownloadStep step : steps) {
      if (step instanceof Ask ask) {
        open.add(ask);
      } else if (step instanceof DownloadStep.Cancel cancel) {
        open.removeIf(cancel.call()::equals);
      } else if (step instanceof Tell tell && !unanswering.contains(tell.peer())) {
        act(download.onOffer(now, tell, Offer.of(answer)));
      } else if (step instanceof DownloadStep.Verify verify && verifies) {
        act(download.onVerified(now, verify.chunk(), matches));
      }
    }
  }

  private static SwarmPeer holder(int number) {
    byte[] id = new byte[NodeId.BYTES];
    id[0] = (byte) number;
    return new SwarmPeer(NodeId.of(id), "", 0, true);
  }
}
