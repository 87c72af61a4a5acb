// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PipelineClaims;
import io.rhizome.node.pipelines.Ownership.Health;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes of a site, in rounds of a virtual second. */
class OwnershipTest {
  private final List<NodeId> order =
      Ownership.candidates("door", IntStream.range(0, 3).mapToObj(OwnershipTest::id).toList());
  private final Map<NodeId, Ownership> living = new LinkedHashMap<>();
  private final Set<NodeId> blind = new HashSet<>();
  private final Set<NodeId> cutOff = new HashSet<>();
  private List<NodeId> candidates = order;
  private long nowNanos;

  private static NodeId id(int number) {
    byte[] bytes = new byte[NodeId.BYTES];
    new Random(number).nextBytes(bytes);
    return NodeId.of(bytes);
  }

  @BeforeEach
  void startAll() {
    order.forEach(this::start);
    run(10);
  }

  private void start(NodeId node) {
    living.put(node, new Ownership(node, "door", nowNanos));
  }

  private void run(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowNanos += TimeUnit.SECONDS.toNanos(1);
      living.forEach((node, state) ->
          state
              .onRound(nowNanos, candidates, blind.contains(node) ? Health.FAILED : Health.FLOWING)
              .ifPresent(claim -> send(node, claim)));
    }
  }

  private void send(NodeId from, PipelineClaims.Claim claim) {
    living.forEach((to, state) -> {
      if (!to.equals(from)
          && candidates.contains(to)
          && cutOff.contains(to) == cutOff.contains(from)) {
        state.onClaim(nowNanos, from, claim);
      }
    });
  }

  private List<Integer> owners() {
    return living.entrySet().stream()
        .filter(node -> node.getValue().isOwner())
        .map(node -> order.indexOf(node.getKey()))
        .toList();
  }

  @Test
  void theFirstInRendezvousOrderOwnsANewPipeline() {
    assertThat(owners()).containsExactly(0);
  }

  @Test
  void theNextTakesOverWhenTheLeaseEndsAndKeepsThePipelineWhenTheFirstReturns() {
    living.remove(order.get(0));
    run(3);
    assertThat(owners()).isEmpty();
    run(1);
    assertThat(owners()).containsExactly(1);

    start(order.get(0));
    run(60);
    assertThat(owners()).containsExactly(1);
  }

  @Test
  void theLastTakesOverIfTwoDieAtOnce() {
    living.keySet().retainAll(Set.of(order.get(2)));
    run(6);
    assertThat(owners()).containsExactly(2);
  }

  @Test
  void anOwnerOutlastsARestartOfItsSource() {
    blind.addAll(order);
    run(8);
    blind.clear();
    run(30);
    assertThat(owners()).containsExactly(0);
  }

  @Test
  void thePipelinePassesOverNodesThatCannotReadTheSource() {
    blind.addAll(order.subList(0, 2));
    run(15);
    assertThat(owners()).containsExactly(2);
  }

  @Test
  void theSourceIsFoundWithinSecondsOfItsReturnHoweverLongItWasAway() {
    for (int away = 11; away < 40; away++) {
      blind.addAll(order);
      run(away);
      blind.clear();
      run(3);
      assertThat(owners()).hasSize(1);
      assertThat(living.values()).allMatch(Ownership::isFlowing);
    }
  }

  @Test
  void aNodeThatStopsHandsOverWithoutWaitingForTheLease() {
    NodeId first = order.get(0);
    send(first, Objects.requireNonNull(living.remove(first)).release(nowNanos).orElseThrow());
    run(1);
    assertThat(owners()).containsExactly(1);
  }

  @Test
  void aNodeThatBecomesACandidateLeavesTheOwnerALeaseToLearnOfIt() {
    candidates = order.subList(0, 1);
    run(60);
    // The owner is slow, and has not seen the change.
    living.remove(order.get(0));
    candidates = order.subList(1, 2);
    run(3);
    assertThat(owners()).isEmpty();
    run(1);
    assertThat(owners()).containsExactly(1);
  }

  @Test
  void aNodeThatBecomesACandidateTakesAReleasedPipelineAtOnce() {
    candidates = order.subList(0, 1);
    run(60);
    candidates = order.subList(1, 2);
    run(2);
    assertThat(owners()).containsExactly(1);
  }

  @Test
  void oneOwnerIsLeftAfterAPartitionWithinTheSite() {
    cutOff.add(order.get(0));
    run(10);
    assertThat(owners()).containsExactly(0, 1);
    cutOff.clear();
    run(1);
    assertThat(owners()).containsExactly(0);
  }
}
