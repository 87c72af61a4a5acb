// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.via;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static io.rhizome.node.mesh.transport.RelayViews.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.mesh.paths.PathReport;
import io.rhizome.node.mesh.paths.PeerPath;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class UnreachablePeersTest {
  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Set<NodeId> outsideZone = new HashSet<>();
  private final UnreachablePeers ends =
      new UnreachablePeers((model, node) -> outsideZone.contains(node.id()) ? "wrong zone" : null);

  /** Returns a member as node 1 sees it. Each holds a model. */
  private static Member node(int number, int... neighbours) {
    List<LinkList.Link> links =
        IntStream.of(neighbours)
            .mapToObj(other -> new LinkList.Link(LinkList.keyOf(id(other)), 1_000_000, false))
            .toList();
    Map<String, String> labels =
        Map.of(
            "name",
            "n" + number,
            LinkList.LABEL,
            new LinkList(LinkList.Need.NEAR, false, links).encode(258));
    Member plain = member(number, "a");
    Member listed =
        plain.withState(
            new NodeState(
                plain.state().mesh(),
                plain.state().api(),
                new TreeMap<>(labels),
                List.of(new Residency("m", 1, "0".repeat(64), Residency.State.READY))));
    return number <= 2 ? listed : via(listed, id(2));
  }

  private static Member[] line(int length) {
    return IntStream.rangeClosed(1, length)
        .mapToObj(i -> node(i, i - 1, i + 1))
        .toArray(Member[]::new);
  }

  private Map<NodeId, String> review(Member... members) {
    return ends.review(0, view(members), LinkGraph.of(view(members)));
  }

  @Test
  void aPathEndsAfterEightLinks() {
    assertThat(review(line(9))).isEmpty();
    assertThat(review(line(11)))
        .containsOnlyKeys(id(10), id(11))
        .containsEntry(
            id(11), "the path ends at node n9, because node n10 is more than 8 links away");
  }

  @Test
  void aLastingCutIsOneProblemThatNamesItsTwoEnds() {
    Member[] line = line(5);
    review(line);
    line[3] = with(line[3], Member.Status.DEAD, Reachability.NONE);
    line[4] = with(line[4], Member.Status.SUSPECT, Reachability.NONE);
    review(line);
    assertThat(ends.problems(LASTING_NANOS - 1, view(line), node -> true)).isEmpty();

    line[4] = with(line[4], Member.Status.DEAD, Reachability.NONE);
    review(line);
    assertThat(ends.lostRelays(view(line))).isEqualTo(Map.of("n5", "n4"));
    assertThat(ends.problems(0, view(line), node -> true))
        .extracting(Problem::severity)
        .containsExactly(Severity.CRITICAL);
    assertThat(ends.problems(LASTING_NANOS, view(line), node -> false)).isEmpty();
    assertThat(ends.problems(LASTING_NANOS, view(line), node -> true))
        .singleElement()
        .satisfies(problem ->
            assertThat(problem.summary())
                .endsWith(
                    "and 1 more: the path ends at node n3, because node n4 does not answer it"));
    assertThat(review(line(5))).isEmpty();
  }

  @Test
  void aForbiddenRelayEndsAPathUnlessAnotherLeadsAroundIt() {
    outsideZone.add(id(3));
    assertThat(review(line(4)))
        .isEqualTo(
            Map.of(
                id(4),
                "the path ends at node n2, because node n3 may not pass model 'm': wrong zone"));
    assertThat(
            review(
                node(1, 2),
                node(2, 1, 3, 5),
                node(3, 2, 4),
                node(4, 3, 6),
                node(5, 2, 6),
                node(6, 5, 4)))
        .isEmpty();
    outsideZone.add(id(1));
    assertThat(review(line(4))).as("this node sends no such request").isEmpty();
  }

  @Test
  void aMemberThatIsNotProbedYetNeedsNoRelay() {
    outsideZone.add(id(2));
    Member[] line = line(3);
    line[2] =
        new Member(id(3), Member.Status.ALIVE, 1, line[2].state(), -1, Reachability.DIRECT, null);
    assertThat(review(line)).isEmpty();
  }

  @Test
  void aFarMemberWithoutAListIsOutOfReach() {
    Member[] line = line(4);
    line[3] = with(member(4, "a"), Member.Status.ALIVE, Reachability.NONE);
    assertThat(review(line)).containsOnlyKeys(id(4));
  }

  @Test
  void onlyALinkThatHasWorkedCanBeBroken() {
    PathReport detour =
        new PathReport(new PeerPath(id(3), id(2), null), PathReport.State.DETOUR, null, null, 0);
    review(line(3));
    assertThat(ends.isUsualPath(detour)).isTrue();
    review(member(1, "a"), member(2, "a"), member(3, "a"));
    review(line(3));
    assertThat(ends.isUsualPath(detour)).isFalse();
  }
}
