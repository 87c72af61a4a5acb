// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.node;
import static io.rhizome.scheduler.Views.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.scheduler.routers.Routers;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SlowStartTest {
  private static final long SECOND = 1_000 * MILLI;
  private static final long NOW = 100 * SECOND;
  private static final int UNLIMITED = Integer.MAX_VALUE;
  private static final Request REQUEST = Request.entering(Views.MODEL, 0, 0);

  /** Nodes 1 and 2 have just joined. */
  private final SlowStart joined = change(members(), members(alive(1, 1, 0), alive(2, 1, 0)));

  @Test
  void theWindowDoublesEveryTwoSecondsUntilTheLimitEnds() {
    assertThat(LongStream.of(0, 1, 2, 4, 11, 12).mapToInt(s -> windowAt(joined, s)))
        .containsExactly(4, 4, 8, 16, 128, UNLIMITED);
    assertThat(joined.window(NOW, node(3))).isEqualTo(UNLIMITED);
  }

  @Test
  void aPeerIsNewAfterARestartOrAReturnButNotAfterARefutedSuspicion() {
    MembershipView before = members(member(1, Status.SUSPECT, 1, 0));

    assertThat(windowAt(change(before, members(alive(1, 2, 0))), 0)).isEqualTo(4);
    assertThat(windowAt(change(members(member(1, Status.DEAD, 1, 0)), before), 0)).isEqualTo(4);
    assertThat(windowAt(change(before, members(alive(1, 1, 1))), 0)).isEqualTo(UNLIMITED);
  }

  @Test
  void aLaterChangeDoesNotRestartAWindow() {
    MembershipView both = members(alive(1, 1, 0), alive(2, 1, 0));
    SlowStart later = joined.after(both, NOW + 4 * SECOND, members(alive(1, 1, 0), alive(2, 2, 0)));

    assertThat(windowAt(later, 4)).isEqualTo(16);
    assertThat(later.window(NOW + 4 * SECOND, node(2))).isEqualTo(4);
  }

  @Test
  void thePeersThatAStartingNodeMeetsAreNotNew() {
    SlowStart starting =
        SlowStart.since(NOW - SECOND).after(members(), NOW, members(alive(1, 1, 0)));

    assertThat(windowAt(starting, 0)).isEqualTo(UNLIMITED);
  }

  @Test
  void skipsANewHolderOnlyWhileItsWindowIsFull() {
    Views views = views().holder(busy(1, 3), 1).holder(busy(3, 50), 1);
    assertThat(candidates(views)).containsExactly(node(1), node(3));

    assertThat(candidates(views.holder(busy(1, 4), 1))).containsExactly(node(3));
    assertThat(candidates(views.at(NOW + 2 * SECOND))).containsExactly(node(1), node(3));
  }

  @Test
  void refusesNoRequestBecauseAllHoldersAreNew() {
    Views views = views().holder(busy(1, 9), 1).holder(busy(2, 9), 1);

    assertThat(candidates(views)).containsExactly(node(1), node(2));
  }

  @Test
  void prefersANewHolderToAFullOneToALoadAndToAnotherVersion() {
    Views views = views().holder(busy(1, 9), 2).holder(bare(3), 2).full(3, MILLI);
    views.evicted(bare(4), 2).holder(bare(5), 1);

    assertThat(candidates(views)).containsExactly(node(1));
    assertThat(Candidates.withIdle(REQUEST, views.from(0)).of(node(1))).isPresent();
  }

  @Test
  void noIdleEngineLoadsTheModelInPlaceOfANewHolder() {
    Views views = views().holder(busy(1, 3), 1).holder(busy(3, 50), 1).evicted(bare(4), 1);
    assertThat(Candidates.withIdle(REQUEST, views.from(0)).all())
        .extracting(NodeView::id)
        .containsExactly(node(1), node(3), node(4));

    assertThat(Candidates.withIdle(REQUEST, views.holder(busy(1, 4), 1).from(0)).all())
        .extracting(NodeView::id)
        .containsExactly(node(3));
  }

  @Test
  void theDefaultRoutersPassOverANewHolderThatLooksBest() {
    Views views = views().holder(busy(1, 4), 1).holder(3, 50 * MILLI, 0, 1);

    for (String name : List.of(Routers.DEFAULT, Routers.ENGINE_DEFAULT)) {
      Router router = new Routers(List.of()).create(name, new TreeMap<>());
      assertThat(router.route(REQUEST, views.from(0), new Random(1)).action())
          .as(name)
          .isEqualTo(new RouteDecision.Action.Forward(node(3), null, 1));
    }
  }

  private Views views() {
    return new Views().at(NOW).slowStart(joined);
  }

  private static NodeView busy(int number, int outstanding) {
    return with(bare(number), outstanding, 0);
  }

  private static List<NodeId> candidates(Views views) {
    return Candidates.of(REQUEST, views.from(0)).all().stream().map(NodeView::id).toList();
  }

  private static int windowAt(SlowStart state, long seconds) {
    return state.window(NOW + seconds * SECOND, node(1));
  }

  private static SlowStart change(MembershipView before, MembershipView now) {
    return SlowStart.since(0).after(before, NOW, now);
  }

  private static Member alive(int number, long starts, long refutations) {
    return member(number, Status.ALIVE, starts, refutations);
  }

  private static Member member(int number, Status status, long starts, long refutations) {
    Endpoint address = new Endpoint("127.0.0.1", number);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of());
    return new Member(node(number), status, (starts << 32) | refutations, state, MILLI);
  }

  private static MembershipView members(Member... members) {
    SortedMap<NodeId, Member> byId = new TreeMap<>();
    List.of(members).forEach(member -> byId.put(member.id(), member));
    return new MembershipView(node(0), 1, byId);
  }
}
