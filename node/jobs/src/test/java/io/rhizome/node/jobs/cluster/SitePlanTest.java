// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.cluster.SitePeer.Group;
import io.rhizome.node.jobs.cluster.SitePlan.Action;
import io.rhizome.node.jobs.cluster.SitePlan.Kind;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class SitePlanTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long GONE = 60 * SECOND;
  private static final InetSocketAddress ANYWHERE = InetSocketAddress.createUnresolved("x", 1);

  private static SitePeer silent(String name) {
    return new SitePeer(name, Optional.empty());
  }

  private static SitePeer idle(String name) {
    return new SitePeer(
        name, Optional.of(new SitePeer.Part(ANYWHERE, StorePhase.OPEN, 0, "", Optional.empty())));
  }

  private static SitePeer in(String name, Group group) {
    return new SitePeer(
        name, Optional.of(new SitePeer.Part(ANYWHERE, StorePhase.OPEN, 0, "", Optional.of(group))));
  }

  private static Optional<ClusterStatus> status(
      boolean active, String lead, Set<String> present, Set<String> counted) {
    return Optional.of(
        new ClusterStatus(active, false, lead, new TreeSet<>(present), new TreeSet<>(counted)));
  }

  private static SitePlan plan(String self, boolean founded) {
    return new SitePlan(self, () -> founded ? 3 : 0, name -> false, GONE, 0);
  }

  private static Kind kind(Action action) {
    return action.kind();
  }

  @Test
  void aLoneNodeStartsItsClusterAtOnce() {
    assertThat(kind(plan("a", false).next(0, List.of(), Optional.empty()))).isEqualTo(Kind.START);
  }

  @Test
  void theFirstNodeByNameStartsTheCluster() {
    assertThat(kind(plan("a", false).next(0, List.of(idle("b")), Optional.empty())))
        .isEqualTo(Kind.START);
    SitePlan second = plan("b", false);
    assertThat(kind(second.next(0, List.of(idle("a")), Optional.empty()))).isEqualTo(Kind.NOTHING);
    List<SitePeer> founded = List.of(in("a", new Group("a", 1, true)));
    assertThat(kind(second.next(SECOND, founded, Optional.empty()))).isEqualTo(Kind.START);
  }

  @Test
  void doesNotWaitForAPeerThatKnowsOfNoJobs() {
    SitePeer idle =
        new SitePeer(
            "a",
            Optional.of(new SitePeer.Part(ANYWHERE, StorePhase.CLOSED, 0, "", Optional.empty())));
    assertThat(kind(plan("b", false).next(0, List.of(idle), Optional.empty())))
        .isEqualTo(Kind.START);
  }

  @Test
  void stopsWaitingForTheFirstNodeAfterATimeout() {
    SitePlan second = plan("b", false);
    assertThat(kind(second.next(SitePlan.FOUNDER_NANOS - 1, List.of(idle("a")), Optional.empty())))
        .isEqualTo(Kind.NOTHING);
    assertThat(kind(second.next(SitePlan.FOUNDER_NANOS, List.of(idle("a")), Optional.empty())))
        .isEqualTo(Kind.START);
  }

  @Test
  void aNodeWithAStoreWaitsOnlyForPeerReports() {
    SitePlan plan = plan("b", true);
    assertThat(kind(plan.next(0, List.of(silent("a")), Optional.empty()))).isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(0, List.of(idle("a")), Optional.empty()))).isEqualTo(Kind.START);
    assertThat(
            kind(
                plan("b", true)
                    .next(SitePlan.REPORT_WAIT_NANOS, List.of(silent("a")), Optional.empty())))
        .isEqualTo(Kind.START);
  }

  @Test
  void activatesOnlyWithAMajorityOfTheBaseline() {
    Set<String> three = Set.of("a", "b", "c");
    SitePlan plan = plan("a", true);
    assertThat(kind(plan.next(0, List.of(), status(false, "a", Set.of("a"), three))))
        .isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(GONE, List.of(), status(false, "a", Set.of("a"), three))))
        .as("however long it waits")
        .isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(GONE, List.of(), status(false, "a", Set.of("a", "c"), three))))
        .isEqualTo(Kind.ACTIVATE);
    assertThat(
            kind(
                plan("c", true).next(GONE, List.of(), status(false, "a", Set.of("a", "c"), three))))
        .as("the oldest does it")
        .isEqualTo(Kind.NOTHING);
  }

  @Test
  void oneNodeOfARestartedTwoNodeSiteActivatesAloneAfterADelay() {
    Optional<ClusterStatus> half = status(false, "a", Set.of("a"), Set.of("a", "b"));
    SitePlan plan = plan("a", true);
    assertThat(kind(plan.next(0, List.of(), half))).isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(SitePlan.ALONE_NANOS, List.of(), half))).isEqualTo(Kind.ACTIVATE);
  }

  @Test
  void oneNodeOfTwoWaitsLongerOnlyWhileTheOtherStartsItsStore() {
    Optional<ClusterStatus> half = status(false, "a", Set.of("a"), Set.of("a", "b"));
    List<SitePeer> starting = withStore("b", 3, Optional.empty());
    SitePlan plan = plan("a", true);
    assertThat(kind(plan.next(0, starting, half))).isEqualTo(Kind.NOTHING);

    for (SitePeer other : List.of(silent("b"), in("b", new Group("b", 1, false)), idle("c"))) {
      assertThat(kind(plan.next(SitePlan.ALONE_NANOS, List.of(other), half)))
          .isEqualTo(Kind.ACTIVATE);
    }
    assertThat(kind(plan.next(SitePlan.STARTING_PEER_NANOS - 1, starting, half)))
        .isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(SitePlan.STARTING_PEER_NANOS, starting, half)))
        .isEqualTo(Kind.ACTIVATE);
  }

  @Test
  void addsANewNodeToTheBaselineOnceItIsStable() {
    SitePlan plan = plan("a", true);
    assertThat(kind(plan.next(0, List.of(), status(true, "a", Set.of("a"), Set.of("a")))))
        .isEqualTo(Kind.NOTHING);
    Optional<ClusterStatus> joined = status(true, "a", Set.of("a", "b"), Set.of("a"));
    assertThat(kind(plan.next(SECOND, List.of(), joined))).isEqualTo(Kind.NOTHING);
    Action counting = plan.next(SECOND + SitePlan.STABLE_NANOS, List.of(), joined);
    assertThat(kind(counting)).isEqualTo(Kind.COUNT);
    assertThat(counting.counted()).containsExactly("a", "b");
  }

  @Test
  void aSiteOfThreeDropsADeadNodeFromTheBaselineAfterADelay() {
    SitePlan plan = plan("a", true);
    Set<String> three = Set.of("a", "b", "c");
    Optional<ClusterStatus> two = status(true, "a", Set.of("a", "b"), three);
    assertThat(kind(plan.next(0, List.of(), two))).isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(GONE - 1, List.of(), two))).isEqualTo(Kind.NOTHING);
    Action counting = plan.next(GONE, List.of(), two);
    assertThat(kind(counting)).isEqualTo(Kind.COUNT);
    assertThat(counting.counted()).containsExactly("a", "b");
    assertThat(kind(plan("a", true).next(GONE, List.of(), status(true, "a", Set.of("a"), three))))
        .as("a minority counts nobody out")
        .isEqualTo(Kind.NOTHING);
  }

  @Test
  void theSurvivorOfTwoShrinksTheBaselineAtOnce() {
    Action counting =
        plan("b", true).next(0, List.of(), status(true, "b", Set.of("b"), Set.of("a", "b")));
    assertThat(kind(counting)).isEqualTo(Kind.COUNT);
    assertThat(counting.counted()).containsExactly("b");
  }

  @Test
  void theSmallerClusterYieldsAfterADelay() {
    List<SitePeer> larger =
        List.of(in("b", new Group("b", 2, true)), in("c", new Group("b", 2, true)));
    Optional<ClusterStatus> alone = status(true, "a", Set.of("a"), Set.of("a"));
    SitePlan plan = plan("a", true);
    assertThat(kind(plan.next(0, larger, alone))).isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(SitePlan.MERGE_DELAY_NANOS, larger, alone))).isEqualTo(Kind.MERGE);
    Optional<ClusterStatus> minority = status(true, "a", Set.of("a"), Set.of("a", "b", "c"));
    SitePlan other = plan("a", true);
    assertThat(kind(other.next(0, larger, minority))).isEqualTo(Kind.NOTHING);
    assertThat(kind(other.next(SitePlan.MERGE_DELAY_NANOS, larger, minority)))
        .as("it wrote nothing")
        .isEqualTo(Kind.RESTART);
    Optional<ClusterStatus> pair = status(true, "b", Set.of("b", "c"), Set.of("b", "c"));
    SitePlan stays = plan("b", true);
    List<SitePeer> smaller = List.of(in("a", new Group("a", 1, true)));
    assertThat(kind(stays.next(0, smaller, pair))).isEqualTo(Kind.NOTHING);
    assertThat(kind(stays.next(GONE, smaller, pair))).isEqualTo(Kind.NOTHING);
  }

  @Test
  void aSegmentedNodeRestarts() {
    ClusterStatus status =
        new ClusterStatus(
            true, true, "a", new TreeSet<>(Set.of("a")), new TreeSet<>(Set.of("a", "b")));
    assertThat(kind(plan("a", true).next(0, List.of(), Optional.of(status))))
        .isEqualTo(Kind.RESTART);
  }

  private static List<SitePeer> withStore(String name, long revision, Optional<Group> group) {
    return List.of(
        new SitePeer(
            name, Optional.of(new SitePeer.Part(ANYWHERE, StorePhase.OPEN, revision, "", group))));
  }

  @Test
  void waitsUntilThePeerWithTheNewestStoreHasStarted() {
    List<SitePeer> starting = withStore("b", 4, Optional.empty());
    List<SitePeer> started = withStore("b", 4, Optional.of(new Group("b", 1, false)));
    for (boolean founded : new boolean[] {true, false}) {
      SitePlan plan = plan("a", founded);
      assertThat(kind(plan.next(SitePlan.FOUNDER_NANOS, starting, Optional.empty())))
          .isEqualTo(Kind.NOTHING);
      assertThat(kind(plan.next(SitePlan.FOUNDER_NANOS, started, Optional.empty())))
          .isEqualTo(Kind.START);
    }
  }

  @Test
  void anOlderStoreThatStartedFirstYieldsAndTheNewerWaitsForThat() {
    Optional<ClusterStatus> alone = status(false, "a", Set.of("a"), Set.of("a", "b", "c"));
    assertThat(kind(plan("a", true).next(0, withStore("b", 4, Optional.empty()), alone)))
        .isEqualTo(Kind.YIELD);

    SitePlan newer = plan("b", true);
    List<SitePeer> leading = withStore("a", 2, Optional.of(new Group("a", 1, false)));
    assertThat(kind(newer.next(0, leading, Optional.empty()))).isEqualTo(Kind.NOTHING);
    assertThat(kind(newer.next(0, withStore("a", 2, Optional.empty()), Optional.empty())))
        .isEqualTo(Kind.START);
  }

  @Test
  void goesOnWithoutANewerStoreThatNeverStarts() {
    List<SitePeer> stuck = withStore("b", 4, Optional.empty());
    SitePlan plan = plan("a", true);
    long late = SitePlan.SLOW_START_NANOS;

    assertThat(kind(plan.next(late, stuck, Optional.empty()))).isEqualTo(Kind.START);
    Optional<ClusterStatus> two = status(false, "a", Set.of("a", "c"), Set.of("a", "b", "c"));
    assertThat(kind(plan.next(late, stuck, two))).isEqualTo(Kind.ACTIVATE);
  }

  @Test
  void aMajorityThatMayLackAllReplicasOfAnEntryWaitsForLivePeers() {
    Optional<ClusterStatus> four =
        status(false, "a", Set.of("a", "b", "c", "d"), Set.of("a", "b", "c", "d", "e", "f", "g"));
    SitePlan plan = plan("a", true);

    assertThat(kind(plan.next(0, List.of(idle("e")), four))).isEqualTo(Kind.NOTHING);
    assertThat(kind(plan.next(0, List.of(), four))).isEqualTo(Kind.ACTIVATE);
    assertThat(kind(plan.next(SitePlan.SLOW_START_NANOS, List.of(idle("e")), four)))
        .isEqualTo(Kind.ACTIVATE);
  }

  @Test
  void countsTheAbsenceOfANodeWhileTheStoreWasClosed() {
    SitePlan plan = plan("a", true);
    plan.setAbsences(Map.of("c", -GONE));

    Action action =
        plan.next(0, List.of(), status(true, "a", Set.of("a", "b"), Set.of("a", "b", "c")));

    assertThat(action.counted()).containsExactly("a", "b");
  }
}
