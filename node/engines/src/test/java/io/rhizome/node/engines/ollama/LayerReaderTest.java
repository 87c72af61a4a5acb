// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.swarm.RateCap;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LayerReaderTest implements LayerReader.Ports {
  private static final int RANGE = OllamaExports.MAX_RANGE_BYTES;

  private final byte[] layer = new byte[20 * RANGE + 7];
  private final List<Holder> holders = new ArrayList<>(List.of(holder("a"), holder("b")));
  private final Map<String, Integer> failsFrom = new HashMap<>();
  private final List<ByteString> received = new ArrayList<>();
  private ModelException.Code failure = ModelException.Code.UNAVAILABLE;
  private long nowNanos;
  private long healsAtNanos = Long.MAX_VALUE;

  LayerReaderTest() {
    new Random(1).nextBytes(layer);
  }

  static Holder holder(String name) {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("name", name)), List.of());
    NodeId id = NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
    return new Holder(new Member(id, Member.Status.ALIVE, 1, state, 0), "m", ModelOrigin.UNKNOWN);
  }

  @Override
  public List<Holder> holders() {
    return holders;
  }

  @Override
  public CompletableFuture<ByteString> range(
      Holder holder, String digest, long offset, int length) {
    return nowNanos < healsAtNanos
            && offset >= failsFrom.getOrDefault(holder.name(), Integer.MAX_VALUE)
        ? CompletableFuture.failedFuture(new ModelException(failure, holder.name() + " failed"))
        : CompletableFuture.completedFuture(ByteString.copyFrom(layer, (int) offset, length));
  }

  @Override
  public long nanos() {
    return nowNanos;
  }

  @Override
  public void pause(long nanos) {
    nowNanos += nanos;
  }

  private void read(int start, long bytesPerSecond) throws ModelException, InterruptedException {
    new LayerReader(this, new RateCap(bytesPerSecond, 0))
        .read("d", start, layer.length, received::add);
    assertThat(ByteString.copyFrom(received))
        .isEqualTo(ByteString.copyFrom(layer).substring(start));
  }

  @Test
  void continuesAtTheSameByteFromTheNextHolder() throws Exception {
    failsFrom.put("a", 9 * RANGE);
    read(5, 0);
  }

  @Test
  void waitsForALinkThatComesBack() throws Exception {
    failsFrom.putAll(Map.of("a", 3 * RANGE, "b", 0));
    healsAtNanos = TimeUnit.SECONDS.toNanos(100);
    read(0, 0);
  }

  @Test
  void givesUpAfterTwoMinutesWithoutAByte() {
    holders.clear();
    assertThatThrownBy(() -> read(0, 0)).hasMessageContaining("its holders are away");
    assertThat(nowNanos).isBetween(LayerReader.GIVE_UP_NANOS, LayerReader.GIVE_UP_NANOS * 11 / 10);
  }

  @Test
  void endsAtOnceIfAllHoldersRefuse() {
    failure = ModelException.Code.FORBIDDEN;
    failsFrom.putAll(Map.of("a", RANGE, "b", 0));
    assertThatThrownBy(() -> read(0, 0)).hasMessage("b failed");
    assertThat(nowNanos).isLessThan(TimeUnit.SECONDS.toNanos(1));
  }

  @Test
  void keepsToTheNodesRate() throws Exception {
    read(0, RANGE);
    assertThat(TimeUnit.NANOSECONDS.toMillis(nowNanos)).isBetween(19_500L, 20_100L);
  }
}
