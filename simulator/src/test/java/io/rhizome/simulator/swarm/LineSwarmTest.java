// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.simulator.SimNode;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A file passes along a line of nodes, of which the first holds it. */
class LineSwarmTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int CHUNKS = 30;
  private static final int CHUNK_BYTES = 1 << 20;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private final List<SwarmMember> members = new ArrayList<>();
  private final long[] linkBytes = new long[5];

  @ParameterizedTest
  @CsvSource({"'', 0", "plant, 0", "'', 500", "plant, 500"})
  void eachLinkCarriesOneCopyEvenIfTheFarNodesStartFirst(String site, long apartMillis) {
    createLine(site);
    for (int i = 1; i < 6; i++) {
      events.at((5 - i) * apartMillis * 1_000_000, members.get(i)::fetch);
    }

    // One link needs 13 s for the file, so the chunks must move on before it is whole.
    events.runUntil(25 * SECOND);

    assertThat(members).allMatch(member -> member.complete);
    assertThat(copiesOnBusiestLink()).isBetween(1.0, 1.05);
  }

  @Test
  void passesRelaysThatDoNotWantTheFile() {
    createLine("");
    members.get(3).fetch();
    members.get(5).fetch();

    events.runUntil(40 * SECOND);

    assertThat(members.get(5).complete).isTrue();
    assertThat(copiesOnBusiestLink()).isBetween(1.0, 1.05);
  }

  @ParameterizedTest
  @EnumSource(SwarmMember.Conduct.class)
  void aRelayCannotHoldTheDownloadUpForEver(SwarmMember.Conduct conduct) {
    createLine("");
    members.get(1).conduct = conduct;
    members.get(1).maxRate = conduct.name().contains("CLAIMS") ? 1 : 0;
    members.get(1).fetch();
    members.get(2).fetch();

    events.runUntil(400 * SECOND);

    assertThat(members.get(2).complete).as(members.get(2).failure).isTrue();
  }

  private double copiesOnBusiestLink() {
    return (double) Arrays.stream(linkBytes).max().orElseThrow() / CHUNKS / CHUNK_BYTES;
  }

  private void createLine(String site) {
    ChunkIndex index =
        new ChunkIndex(
            IntStream.range(0, CHUNKS)
                .mapToObj(
                    i -> new Chunk((long) i * CHUNK_BYTES, CHUNK_BYTES, Digest.sha256(new byte[i])))
                .toList());
    Line line = new Line();
    for (int i = 0; i < 6; i++) {
      members.add(
          new SwarmMember(line, time, events, index, new Random(i), SimNode.idOf("n" + i), site));
    }
    members.get(0).hold();
  }

  /** Links of 20 Mbit/s and 10 ms. */
  private final class Line implements SwarmMember.Swarm {
    private final long[][] freeNanos = new long[6][6];

    @Override
    public SwarmMember member(NodeId id) {
      return members.stream().filter(member -> member.id.equals(id)).findFirst().orElseThrow();
    }

    @Override
    public List<SwarmMember> peers(SwarmMember of) {
      return members.stream()
          .filter(other -> !other.equals(of) && (other.complete || !of.site.isEmpty()))
          .toList();
    }

    @Override
    public double price(SwarmMember one, SwarmMember other) {
      return 0;
    }

    @Override
    public List<NodeId> relays(SwarmMember from, NodeId to) {
      int one = members.indexOf(from);
      int other = members.indexOf(member(to));
      return IntStream.range(Math.min(one, other) + 1, Math.max(one, other))
          .mapToObj(i -> members.get(i).id)
          .toList();
    }

    @Override
    public void send(SwarmMember from, SwarmMember to, int payloadBytes, Runnable arrive) {
      int here = members.indexOf(from);
      int next = here + Integer.signum(members.indexOf(to) - here);
      if (next == here) {
        arrive.run();
        return;
      }
      linkBytes[Math.min(here, next)] += payloadBytes;
      freeNanos[here][next] =
          Math.max(time.nowNanos(), freeNanos[here][next]) + 400L * payloadBytes;
      events.at(
          freeNanos[here][next] + SECOND / 100,
          () -> send(members.get(next), to, payloadBytes, arrive));
    }
  }
}
