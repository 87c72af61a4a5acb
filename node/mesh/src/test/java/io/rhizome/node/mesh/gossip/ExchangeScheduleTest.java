// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

final class ExchangeScheduleTest {
  private static final long SECOND = 1_000_000_000L;

  private final Random random = new Random(1);
  private final SortedMap<NodeId, Member> members = new TreeMap<>();

  private List<NodeId> add(int count, IntFunction<String> site) {
    List<NodeId> added = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte[] id = new byte[NodeId.BYTES];
      random.nextBytes(id);
      Endpoint at = new Endpoint("127.0.0.1", 1);
      NodeState state =
          new NodeState(at, at, new TreeMap<>(Map.of("site", site.apply(i))), List.of());
      members.put(NodeId.of(id), new Member(NodeId.of(id), Member.Status.ALIVE, 0, state, 0));
      added.add(NodeId.of(id));
    }
    return added;
  }

  private void set(NodeId id, Member.Status status, long incarnation) {
    members.computeIfPresent(
        id, (same, was) -> new Member(id, status, incarnation, was.state(), 0));
  }

  private ExchangePartners at(NodeId self) {
    return new ExchangePartners(
        new MembershipView(self, 1, members), site -> site.startsWith("ship"), node -> true);
  }

  /** Spreads a revocation past a node that passes nothing on. Returns the calls of each step. */
  private List<Integer> spread(NodeId from, NodeId stolen) {
    Set<NodeId> reached = new TreeSet<>(List.of(from, stolen));
    List<Integer> calls = new ArrayList<>();
    for (List<NodeId> telling = List.of(from); !telling.isEmpty(); ) {
      List<NodeId> told = telling.stream().flatMap(node -> at(node).audience().stream()).toList();
      calls.add(told.size());
      telling = told.stream().filter(reached::add).toList();
    }
    assertThat(reached).isEqualTo(members.keySet());
    return calls;
  }

  /** Threat model: an enrolled node cannot "keep a revocation from the others". */
  @Test
  void aRevocationCrossesAFleetInAFewStepsAndFourCallsAShip() {
    List<NodeId> office = add(3, i -> "office");
    List<NodeId> ships = add(200, i -> "ship" + i);

    List<Integer> calls = spread(ships.get(0), office.get(0));

    assertThat(calls).hasSizeLessThanOrEqualTo(4);
    assertThat(calls.stream().mapToInt(each -> each).sum()).isLessThanOrEqualTo(4 * 203);
    assertThat(at(office.get(1)).partners()).isSubsetOf(office);
    assertThat(at(ships.get(1)).audience()).hasSize(2).isSubsetOf(office);
  }

  @Test
  void aFlatMeshAndShipsWithoutTheirOfficeNeedFewCallsEach() {
    for (String site : List.of("a", "ship")) {
      members.clear();
      List<NodeId> nodes = add(128, i -> site + i);

      assertThat(spread(nodes.get(0), nodes.get(1))).hasSizeLessThanOrEqualTo(8);
      assertThat(at(nodes.get(0)).audience()).hasSize(7);
    }
  }

  @Test
  void aPeerIsDueWhenItIsMetOrRestartsAndUntilACallSucceeds() {
    List<NodeId> nodes = add(2, i -> "a");
    NodeId peer = nodes.get(1);
    ExchangeSchedule schedule = new ExchangeSchedule();
    showView(schedule, 0, nodes.get(0));
    assertThat(schedule.takeDue(0)).containsExactly(peer);
    schedule.onEnd(0, peer, true);
    assertThat(schedule.takeDue(SECOND - 1)).isEmpty();
    assertThat(schedule.takeDue(SECOND)).containsExactly(peer);
    schedule.onEnd(SECOND, peer, false);

    set(peer, Member.Status.SUSPECT, 1);
    showView(schedule, SECOND, nodes.get(0));
    assertThat(schedule.hasWork()).isFalse();

    set(peer, Member.Status.ALIVE, 1L << Integer.SIZE);
    showView(schedule, SECOND, nodes.get(0));
    assertThat(schedule.hasWork()).isTrue();

    set(peer, Member.Status.DEAD, 1L << Integer.SIZE);
    showView(schedule, SECOND, nodes.get(0));
    assertThat(schedule.hasWork()).isFalse();
  }

  private void showView(ExchangeSchedule schedule, long nowNanos, NodeId self) {
    ExchangePartners choice = at(self);
    schedule.onView(nowNanos, choice.view(), choice.partners());
  }
}
