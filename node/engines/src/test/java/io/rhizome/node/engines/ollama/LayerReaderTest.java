// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.mesh.v1.ReadOllamaLayerResponse;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.swarm.RateCap;
import io.rhizome.store.swarm.SwarmPeer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Reads in virtual time, from holders whose uplinks carry 4 MB/s. */
class LayerReaderTest implements LayerReader.Ports {
  private static final int RANGE = OllamaExports.MAX_RANGE_BYTES;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final long NANOS_PER_BYTE = 250;
  private static final long ROUND_TRIP_NANOS = SECOND / 25;
  private static final byte[] LAYER = new byte[100 * RANGE + 7];
  private static final String DIGEST = "sha256:" + "0".repeat(64);

  static {
    new Random(1).nextBytes(LAYER);
  }

  private final List<Holder> holders =
      new ArrayList<>(List.of(holder("a"), holder("b"), holder("c")));
  private final Map<String, String> sites = new HashMap<>();
  private final Map<String, Double> prices = new HashMap<>();
  private final Map<String, Integer> failsFrom = new HashMap<>();
  private final Map<String, Integer> silentFrom = new HashMap<>();
  private final Map<String, Long> sentBytes = new HashMap<>();
  private final Map<String, Long> busyUntil = new HashMap<>();
  private final PriorityQueue<Due> due = new PriorityQueue<>(Comparator.comparingLong(Due::nanos));
  private final List<CompletableFuture<?>> calls = new ArrayList<>();
  private LayerReader reader = newReader(0);
  private ModelException.Code failure = ModelException.Code.UNAVAILABLE;
  private String sendsTooLittle = "";
  private long nowNanos;
  private long healsAtNanos = Long.MAX_VALUE;
  private long awayUntilNanos;
  private long sinkPauseNanos;
  private long fetchedBytes;
  private long deliveredBytes;
  private long mostWaitingBytes;

  private record Due(long nanos, Runnable action) {}

  static Holder holder(String name) {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("name", name)), List.of());
    NodeId id = NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
    return new Holder(new Member(id, Member.Status.ALIVE, 1, state, 0), "m", ModelOrigin.UNKNOWN);
  }

  private LayerReader newReader(long bytesPerSecond) {
    return new LayerReader(
        this, holder("self").id(), "home", new RateCap(bytesPerSecond, 0), new Random(1));
  }

  @Override
  public List<Holder> holders() {
    return nowNanos < awayUntilNanos ? List.of() : holders;
  }

  @Override
  public SwarmPeer describe(Holder holder) {
    String name = holder.name();
    return new SwarmPeer(
        holder.id(), sites.getOrDefault(name, name), prices.getOrDefault(name, 0.0), true);
  }

  @Override
  public CompletableFuture<ReadOllamaLayerResponse> range(
      Holder holder, String digest, long offset, int length) {
    String name = holder.name();
    assertThat(length).isBetween(1, RANGE);
    if (nowNanos < healsAtNanos && offset >= failsFrom.getOrDefault(name, Integer.MAX_VALUE)) {
      return CompletableFuture.failedFuture(new ModelException(failure, name + " failed"));
    }
    CompletableFuture<ReadOllamaLayerResponse> call = new CompletableFuture<>();
    calls.add(call);
    if (offset >= silentFrom.getOrDefault(name, Integer.MAX_VALUE)) {
      return call;
    }
    long sentAt = Math.max(nowNanos, busyUntil.getOrDefault(name, 0L)) + length * NANOS_PER_BYTE;
    busyUntil.put(name, sentAt);
    sentBytes.merge(name, (long) length, Long::sum);
    ByteString data =
        ByteString.copyFrom(LAYER, (int) offset, name.equals(sendsTooLittle) ? length - 1 : length);
    due.add(
        new Due(
            sentAt + ROUND_TRIP_NANOS,
            () -> call.complete(ReadOllamaLayerResponse.newBuilder().setData(data).build())));
    return call;
  }

  @Override
  public void countFetched(int bytes) {
    fetchedBytes += bytes;
    mostWaitingBytes = Math.max(mostWaitingBytes, fetchedBytes - deliveredBytes);
  }

  @Override
  public boolean requestsWait() {
    return false;
  }

  @Override
  public long nanos() {
    return nowNanos;
  }

  @Override
  public <T> @Nullable T poll(BlockingQueue<T> queue, long nanos) {
    if (queue.isEmpty()) {
      pass(due.isEmpty() ? nanos : Math.min(nanos, due.element().nanos() - nowNanos));
    }
    return queue.poll();
  }

  private void pass(long nanos) {
    long until = nowNanos + nanos;
    while (!due.isEmpty() && due.element().nanos() <= until) {
      nowNanos = due.element().nanos();
      due.remove().action().run();
    }
    nowNanos = until;
  }

  /** Reads the layer from an offset, checks its bytes, and returns the time that this took. */
  private long read(int start) throws ModelException, InterruptedException {
    long began = nowNanos;
    sentBytes.clear();
    ByteBuffer received = ByteBuffer.allocate(LAYER.length - start);
    reader.read(
        DIGEST,
        start,
        LAYER.length,
        data -> {
          data.copyTo(received);
          deliveredBytes += data.size();
          if (deliveredBytes > LAYER.length / 2) {
            pass(sinkPauseNanos);
            sinkPauseNanos = 0;
          }
          return true;
        });
    assertThat(received.flip().mismatch(ByteBuffer.wrap(LAYER, start, LAYER.length - start)))
        .isEqualTo(-1);
    return nowNanos - began;
  }

  /** The holders that have sent more than probes. */
  private List<String> senders() {
    return sentBytes.keySet().stream()
        .filter(name -> sentBytes.getOrDefault(name, 0L) > 100)
        .toList();
  }

  @Test
  void threeHoldersShareTheWorkAndSendEachByteOnce() throws Exception {
    long fromThree = read(0);
    assertThat(sentBytes.values()).hasSize(3).allMatch(bytes -> bytes > LAYER.length / 4);
    assertThat(reader.receivedBytes()).isEqualTo(LAYER.length);
    holders.subList(1, 3).clear();
    assertThat((double) fromThree / read(0)).isLessThan(0.45);
  }

  @Test
  void theOthersFinishTheWorkOfAHolderThatFails() throws Exception {
    failsFrom.put("a", 9 * RANGE);
    read(5);
    assertThat(senders()).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void aSilentHolderNeitherStallsTheCopyNorFillsTheMemory() throws Exception {
    silentFrom.put("a", 3 * RANGE);
    assertThat(read(0)).isLessThan(20 * SECOND);
    assertThat(mostWaitingBytes).isLessThanOrEqualTo(LayerReader.MAX_LEAD_BYTES);
  }

  @Test
  void leavesOutAHolderWhoseRangesHaveAnotherLength() throws Exception {
    sendsTooLittle = "b";
    read(0);
    assertThat(sentBytes.get("b")).isLessThan(RANGE);
  }

  @Test
  void usesNoOtherSiteIfItsOwnHasAHolder() throws Exception {
    sites.put("c", "home");
    read(0);
    assertThat(senders()).containsExactly("c");
  }

  @Test
  void turnsToOtherSitesIfTheHolderInItsOwnCannotSend() throws Exception {
    sites.put("c", "home");
    failsFrom.put("c", 0);
    read(0);
    assertThat(senders()).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void usesNoPricedLinkBesideFreeOnes() throws Exception {
    prices.put("a", 1.0);
    read(0);
    assertThat(senders()).containsExactlyInAnyOrder("b", "c");
  }

  @Test
  void asksOneHolderAtATimeAfterAWrongLayer() throws Exception {
    read(80 * RANGE);
    for (String next : List.of("a", "b", "c")) {
      assertThat(reader.distrustSenders()).isTrue();
      read(80 * RANGE);
      assertThat(senders()).containsExactly(next);
    }
    assertThat(reader.distrustSenders()).isFalse();
  }

  @Test
  void staysWithOneHolderIfAnotherBecomesNearer() throws Exception {
    read(80 * RANGE);
    assertThat(reader.distrustSenders()).isTrue();
    due.add(new Due(nowNanos + SECOND / 2, () -> Collections.reverse(holders)));
    read(0);
    assertThat(senders()).containsExactly("a");
  }

  @Test
  void blamesNoHolderThatHasSharedAWrongLayer() throws Exception {
    assertThat(reader.distrustSenders()).isTrue();
    failsFrom.put("a", 9 * RANGE);
    read(0);
    assertThat(reader.distrustSenders()).isTrue();
    failsFrom.clear();
    read(0);
    assertThat(senders()).containsExactly("a");
  }

  @Test
  void blamesNoHolderForAPauseOfTheSink() throws Exception {
    sinkPauseNanos = 10 * SECOND;
    read(0);
    assertThat(sentBytes.values().stream().mapToLong(bytes -> bytes).sum())
        .isLessThan(LAYER.length + 100L);
  }

  @Test
  void cancelsItsCallsIfTheSinkWantsNoMore() throws Exception {
    reader.read(DIGEST, 0, 1L << 44, data -> false);
    assertThat(calls).anyMatch(CompletableFuture::isCancelled).allMatch(CompletableFuture::isDone);
  }

  @Test
  void waitsForALinkThatComesBack() throws Exception {
    failsFrom.putAll(Map.of("a", 3 * RANGE, "b", 0, "c", 0));
    healsAtNanos = 100 * SECOND;
    read(0);
  }

  @Test
  void waitsForHoldersThatAreAwayAtTheStart() throws Exception {
    awayUntilNanos = 100 * SECOND;
    read(0);
  }

  @Test
  void givesUpAfterTwoMinutesWithoutAByte() {
    holders.clear();
    assertThatThrownBy(() -> read(0)).hasMessageContaining("its holders are away");
    assertThat(nowNanos).isBetween(LayerReader.GIVE_UP_NANOS, LayerReader.GIVE_UP_NANOS * 11 / 10);
  }

  @Test
  void endsAtOnceIfAllHoldersRefuse() {
    failure = ModelException.Code.FORBIDDEN;
    failsFrom.putAll(Map.of("a", RANGE, "b", 0, "c", 0));
    assertThatThrownBy(() -> read(0)).hasMessage("a failed");
    assertThat(nowNanos).isLessThan(SECOND);
  }

  @Test
  void keepsToTheNodesRate() throws Exception {
    reader = newReader(RANGE);
    assertThat(TimeUnit.NANOSECONDS.toMillis(read(80 * RANGE))).isBetween(19_500L, 20_500L);
  }
}
