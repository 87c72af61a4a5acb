// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.placement.PlannerFixture.Machine;
import io.rhizome.scheduler.storage.Retention;
import io.rhizome.scheduler.storage.Retention.ModelState;
import io.rhizome.scheduler.storage.Retention.StoredVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs the planner and {@link Retention} through three years of daily pushes. Five nodes at three
 * sites have stores of 20 versions, and about every ten days one is replaced by an empty one.
 */
@Tag("slow")
final class YearsOfPushesTest {
  private static final PlacementRule RULE = PlannerFixture.replicas(0, 100).protecting();
  private static final int DAYS = 3 * 365;
  private static final int STORE_VERSIONS = 20;
  private static final int MAX_PLANS_A_DAY = 10;

  private final PlannerFixture mesh = new PlannerFixture();
  private int deleted;

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2})
  void noLoadIsRefusedForRoomAndTheLastTwoVersionsAreAlwaysThere(long seed) {
    Random random = new Random(seed);
    List.of("a1", "a2", "b1", "b2", "c1").forEach(mesh::node);
    for (long day = 1; day <= DAYS; day++) {
      Machine pushedTo = mesh.nodes().get(random.nextInt(4) == 0 ? random.nextInt(5) : 0);
      store(
          pushedTo,
          Replica.idle(
              new VersionKey("m", day), Replica.State.READY, true, PlannerFixture.PROFILE));
      mesh.nodes().forEach(node -> node.demand.clear());
      mesh.nodes().get(random.nextInt(5)).demand.put(new VersionKey("m", 0), 10.0);
      settle(day);
      if (random.nextInt(10) == 0) {
        Machine lost = mesh.nodes().get(random.nextInt(5));
        mesh.remove(lost.name);
        mesh.node(lost.name.charAt(0) + "-" + day);
        assertHeld(day, 1);
        settle(day);
      }
    }
    assertThat(deleted).isGreaterThan(DAYS / 2);
  }

  /** Carries out plans until nothing moves. */
  private void settle(long day) {
    List<Move> moves = List.of();
    for (int plans = 0; plans == 0 || !moves.isEmpty(); plans++) {
      assertThat(plans).as("plans on day %d", day).isLessThan(MAX_PLANS_A_DAY);
      mesh.nodes()
          .forEach(
              node -> node.slots = STORE_VERSIONS - node.replicas.size() + expendable(node).size());
      moves = mesh.plan(RULE).moves();
      moves.forEach(move -> store(mesh.node(move.node()), PlannerFixture.outcome(move)));
    }
    assertHeld(day, 2);
    assertThat(versions(Replica.State.READY::equals).last()).isEqualTo(day);
  }

  private void assertHeld(long day, int sites) {
    for (long version = Math.max(1, day - 1); version <= day; version++) {
      VersionKey key = new VersionKey("m", version);
      assertThat(
              mesh.nodes().stream()
                  .filter(node -> node.replicas.containsKey(key))
                  .map(node -> node.place.site())
                  .distinct())
          .as("sites with %s on day %d", key, day)
          .hasSizeGreaterThanOrEqualTo(sites);
    }
  }

  private void store(Machine node, Replica replica) {
    if (!node.replicas.containsKey(replica.key()) && node.replicas.size() >= STORE_VERSIONS) {
      List<VersionKey> old = expendable(node);
      assertThat(old).as("room for %s on %s", replica.key(), node.name).isNotEmpty();
      node.replicas.remove(old.get(0));
      deleted++;
    }
    node.has(replica);
  }

  private List<VersionKey> expendable(Machine node) {
    NavigableSet<Long> served = versions(Replica.State::isServed);
    ModelState state =
        new ModelState(2, versions(any -> true), Set.of(served.last()), Set.of(), Set.of());
    List<StoredVersion<VersionKey>> stored = new ArrayList<>();
    for (Replica copy : node.replicas.values()) {
      Retention.Use whileServed = copy.pinned() ? Retention.Use.PUSHED : Retention.Use.NEEDED;
      stored.add(
          new StoredVersion<>(
              copy.key(),
              "m",
              copy.key().version(),
              copy.state().isServed() ? whileServed : Retention.Use.STORED));
    }
    return Retention.expendable(stored, Map.of("m", state));
  }

  private NavigableSet<Long> versions(Predicate<Replica.State> state) {
    return mesh.nodes().stream()
        .flatMap(node -> node.replicas.values().stream())
        .filter(copy -> state.test(copy.state()))
        .map(copy -> copy.key().version())
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
