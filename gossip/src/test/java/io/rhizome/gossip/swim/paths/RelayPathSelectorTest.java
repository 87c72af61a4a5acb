// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Node 0 chooses paths. */
final class RelayPathSelectorTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final Map<Integer, Map<Integer, LinkList.Link>> listed = new TreeMap<>();
  private final RelayPathSelector choice = new RelayPathSelector();
  private long version;
  private long nowNanos;
  private long smoothedNanos = -1;

  private static NodeId id(int node) {
    byte[] bytes = new byte[NodeId.BYTES];
    bytes[0] = (byte) node;
    return NodeId.of(bytes);
  }

  private static RelayPath relayPath(int peer, Integer... relays) {
    return new RelayPath(Stream.of(relays).map(RelayPathSelectorTest::id).toList(), id(peer));
  }

  private Map<Integer, LinkList.Link> linksOf(int node) {
    return listed.computeIfAbsent(node, first -> new TreeMap<>());
  }

  private void claim(int from, int to, int millis, boolean metered) {
    linksOf(from).put(to, new LinkList.Link(LinkList.keyOf(id(to)), millis * MILLI, metered));
  }

  private void line(int millis, int... nodes) {
    for (int i = 1; i < nodes.length; i++) {
      claim(nodes[i - 1], nodes[i], millis, false);
      claim(nodes[i], nodes[i - 1], millis, false);
    }
  }

  private MembershipView view() {
    List<Member> members = new ArrayList<>();
    Endpoint address = new Endpoint("host", 7700);
    listed.forEach((node, links) -> {
      String label =
          new LinkList(LinkList.Need.NEAR, false, List.copyOf(links.values())).encode(700);
      NodeState state =
          new NodeState(address, address, new TreeMap<>(Map.of(LinkList.LABEL, label)), List.of());
      members.add(
          new Member(
              id(node),
              Member.Status.ALIVE,
              1,
              state,
              smoothedNanos,
              links.containsKey(0) ? Reachability.DIRECT : Reachability.NONE,
              null));
    });
    return MembershipView.ofSorted(id(0), ++version, members);
  }

  private @Nullable RelayPath choose(int peer) {
    return choice.choose(nowNanos, view(), id(peer), any -> true);
  }

  @Test
  void aLiarCanNeitherInventALinkNorMakeOneFaster() {
    line(10, 0, 1, 2, 9);
    line(1, 0, 3);
    claim(3, 9, 0, false);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1, 2));
    claim(9, 3, 100, false);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1, 2));
  }

  @Test
  void aRelayThatDropsIsAvoidedOnAllItsLinksForGrowingTimes() {
    line(1, 0, 1, 9);
    line(1, 0, 2, 1, 3, 9);
    line(50, 0, 4, 5, 9);
    for (int seconds : new int[] {15, 30, 60}) {
      assertThat(choose(9)).isEqualTo(relayPath(9, 1));
      choice.onFailed(nowNanos, relayPath(9, 1));
      nowNanos += seconds * SECOND - 1;
      assertThat(choose(9)).isEqualTo(relayPath(9, 4, 5));
      nowNanos++;
    }
  }

  @Test
  void aPathStaysUntilAnotherIsClearlyFaster() {
    line(50, 0, 1, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1));
    line(46, 0, 2, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1));
    line(40, 0, 2, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 2));
    line(54, 0, 2, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 2));
  }

  @Test
  void aDirectLinkIsLeftOnlyForAClearGainThatCostsNothing() {
    line(600, 0, 9);
    line(220, 0, 1, 9);
    assertThat(choose(9)).isNull();
    line(10, 0, 1, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1));
    assertThat(choice.choose(nowNanos, view(), id(9), any -> false)).isNull();
    line(220, 0, 1, 9);
    assertThat(choose(9)).isEqualTo(relayPath(9, 1));
    line(10, 0, 1, 9);
    claim(9, 1, 10, true);
    assertThat(choose(9)).isNull();
  }

  @Test
  void aLinkThatHasJustReturnedIsNotLeftForItsOldRoundTrip() {
    line(1, 0, 1, 9);
    claim(9, 0, 1, false);
    smoothedNanos = 500 * MILLI;
    assertThat(choose(9)).isNull();
  }

  @Test
  void theBestPathEqualsThatOfAnExhaustiveSearch() {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      listed.clear();
      line(1, IntStream.range(0, 13).toArray());
      for (int i = 0; i < 5; i++) {
        int from = random.nextInt(9);
        line(random.nextInt(40), from, from + 2 + random.nextInt(3));
      }
      int forbidden = 1 + random.nextInt(20);
      LinkGraph graph = LinkGraph.of(view());
      RelayPath best = graph.best(id(0), id(12), relay -> !relay.equals(id(forbidden)));
      assertThat(best == null ? SECOND : graph.costNanos(id(0), best, List.of()))
          .as("seed %d", seed)
          .isEqualTo(leastNanos(0, 0, forbidden));
    }
  }

  /**
   * Returns the least cost up to node 12, with 1 ms for each link; a second if there is no path.
   */
  private long leastNanos(int node, int visited, int forbidden) {
    if (node == 12) {
      return 0;
    }
    long least = SECOND;
    if (node != forbidden && (visited & (1 << node)) == 0 && Integer.bitCount(visited) < 8) {
      for (var link : linksOf(node).entrySet()) {
        least =
            Math.min(
                least,
                link.getValue().delayNanos()
                    + MILLI
                    + leastNanos(link.getKey(), visited | (1 << node), forbidden));
      }
    }
    return least;
  }

  @Test
  void aListWithoutRoomBecomesPartialAndAMalformedOneIsIgnored() {
    LinkList.Link link = new LinkList.Link(LinkList.keyOf(id(200)), MILLI, true);
    String label = new LinkList(LinkList.Need.ALL, false, List.of(link, link)).encode(12);
    assertThat(label).hasSize(12);
    assertThat(LinkList.decode(label))
        .isEqualTo(new LinkList(LinkList.Need.ALL, true, List.of(link)));
    assertThat(Stream.of("", "?", "AAAA", "A".repeat(268)).map(LinkList::decode))
        .containsOnlyNulls();
  }

  @Test
  void aClosedLinkInTheMiddleIsTheLastResort() {
    line(1, 0, 1, 2, 9);
    line(90, 1, 3, 2);
    claim(3, 2, 90, true);
    MembershipView view = view();
    assertThat(choice.choose(0, view, id(9), any -> true)).isEqualTo(relayPath(9, 1, 2));

    choice.setClosedLinks(
        (one, other) -> Set.of(one.id(), other.id()).equals(Set.of(id(1), id(2))));
    assertThat(choice.choose(0, view, id(9), any -> true)).isEqualTo(relayPath(9, 1, 3, 2));
    choice.onFailed(0, relayPath(9, 1, 3, 2));
    assertThat(choose(9)).isEqualTo(relayPath(9, 1, 2));
  }

  /** Sends a request each second, and counts those that node 1 holds up for so long. */
  private int countHeldUp(int seconds, int millis) {
    int count = 0;
    for (int i = 0; i < seconds; i++, nowNanos += SECOND) {
      RelayPath relayPath = Objects.requireNonNull(choose(9));
      boolean heldUp = relayPath.relays().contains(id(1));
      count += heldUp ? 1 : 0;
      if (choice.startTiming(nowNanos, relayPath, false)) {
        choice.onTimed(nowNanos, view(), relayPath, (heldUp ? millis : 100) * MILLI);
      }
    }
    return count;
  }

  @Test
  void aPathThatIsSlowerThanListedIsLeftForGrowingTimes() {
    line(1, 0, 1, 9);
    line(50, 0, 2, 9);
    assertThat(countHeldUp(2, 400) + countHeldUp(58, 4)).as("a short queue").isEqualTo(60);
    assertThat(countHeldUp(900, 400)).isLessThan(20);
    assertThat(countHeldUp(900, 4)).as("once it is fast again").isGreaterThan(290);
  }

  @Test
  void aSlowPathIsNotLeftForASlowerOrDearerOne() {
    line(1, 0, 1, 9);
    line(50, 0, 2, 9);
    assertThat(countHeldUp(100, 90)).isEqualTo(100);
    claim(2, 9, 50, true);
    assertThat(countHeldUp(100, 5_000)).isEqualTo(100);
  }

  @Test
  void callsReturnToASlowDirectLinkIfItsShortcutIsEvenSlower() {
    line(600, 0, 9);
    line(1, 0, 1, 9);
    assertThat(countHeldUp(3, 900)).isEqualTo(3);
    assertThat(choose(9)).isNull();
  }
}
