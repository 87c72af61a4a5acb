// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.gossip.transport.NoStreamTransport;
import io.rhizome.simulator.SimAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A gossip-only node with the default settings: {@code NUMBER NODES FIRST_PORT BOOT_EPOCH}. Nodes
 * are numbered from 1 and use consecutive loopback ports. Prints membership events as {@code
 * NANOS_SINCE_1970 KIND NUMBER} and exits when standard input closes. Hashes replace signatures,
 * because all nodes are trusted.
 */
final class GossipProcess {
  private static final int SEEDS = 3;

  private GossipProcess() {}

  /** An observed status change of another node. */
  public enum Kind {
    /** The node joined or rejoined. */
    JOINED,
    /** The node missed its probes. */
    SUSPECTED,
    /** The node did not refute the suspicion. */
    DIED;

    /** Returns the kind of the event, or null for any other event. */
    public static @Nullable Kind of(SwimEvent event) {
      if (event instanceof SwimEvent.Joined) {
        return JOINED;
      } else if (event instanceof SwimEvent.Suspected) {
        return SUSPECTED;
      }
      return event instanceof SwimEvent.Died ? DIED : null;
    }
  }

  /** Runs the node until standard input closes. */
  public static void main(String[] args) throws IOException {
    int number = Integer.parseInt(args[0]);
    int nodes = Integer.parseInt(args[1]);
    int firstPort = Integer.parseInt(args[2]);
    Map<NodeId, Integer> numbers = new TreeMap<>();
    IntStream.rangeClosed(1, nodes).forEach(i -> numbers.put(id(i), i));
    Endpoint self = endpoint(firstPort, number);
    TreeMap<String, String> labels = new TreeMap<>();
    labels.put("name", "n" + number);
    GossipLoop loop =
        GossipLoop.start(
            new GossipLoop.Settings(
                id(number),
                self,
                GossipConfig.defaults(),
                new SimAuthority(id(number)),
                Integer.parseInt(args[3]),
                new NodeState(self, self, labels, List.of()),
                IntStream.rangeClosed(1, SEEDS)
                    .filter(seed -> seed != number)
                    .mapToObj(seed -> endpoint(firstPort, seed))
                    .toList(),
                new Random(),
                "gossip-real",
                new NoStreamTransport(),
                event -> print(numbers, event)));
    while (System.in.read() >= 0) {}
    loop.close();
  }

  private static Endpoint endpoint(int firstPort, int number) {
    return new Endpoint("127.0.0.1", firstPort + number - 1);
  }

  private static NodeId id(int number) {
    return NodeId.ofPublicKey(("gossip-real " + number).getBytes(StandardCharsets.UTF_8));
  }

  private static void print(Map<NodeId, Integer> numbers, SwimEvent event) {
    Kind kind = Kind.of(event);
    if (kind != null && event instanceof SwimEvent.OfMember about) {
      Integer number = numbers.get(about.id());
      Instant now = Instant.now();
      long nanos = now.getEpochSecond() * 1_000_000_000L + now.getNano();
      if (number != null) {
        System.out.println(nanos + " " + kind + " " + number);
      }
    }
  }
}
