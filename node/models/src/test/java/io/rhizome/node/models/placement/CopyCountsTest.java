// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.scheduler.Holders;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Counts the copies of the model {@code m} in a mesh of two nodes. */
class CopyCountsTest {
  private static final NodeId A = PlacedPair.SELF;
  private static final NodeId B = PlacedPair.PEER;

  private final PlacedPair mesh = new PlacedPair();
  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final FarMembers far =
      new FarMembers(
          () ->
              new MembershipView(
                  A, 1, new TreeMap<>(Map.of(A, mesh.membership().members().get(A)))),
          () -> 0);
  private Holders holders = Holders.NONE;
  private CopyCounts counts;

  @BeforeEach
  void bindGauges() {
    counts = new CopyCounts(mesh.rules, mesh::membership, far, model -> holders);
    counts.bindTo(registry);
  }

  @Test
  void reportsAMissingCopyOnlyAfterSeveralCounts() {
    mesh.place("{\"model\":\"m\",\"mode\":\"enforce\",\"replicas\":{\"min\":2}}");
    holders = new Holders(on(A));
    runRounds(10);
    assertGauges(1, 2, 0);
    assertThat(counts.problems()).isEmpty();

    runRounds(5);
    assertThat(counts.problems()).extracting(Problem::kind).containsExactly("model-short");
    assertThat(counts.problems().get(0).summary()).isEqualTo("model m has 1 of 2 copies");

    holders = new Holders(on(A, B));
    runRounds(5);
    assertGauges(2, 2, 0);
    assertThat(counts.problems()).isEmpty();
  }

  @Test
  void reportsAProtectedModelUntilItHasAStandby() {
    mesh.place("{\"model\":\"*\",\"mode\":\"protect\"}");
    holders = new Holders(on(A));
    runRounds(15);
    assertGauges(1, 1, 0);
    assertThat(counts.problems())
        .extracting(Problem::summary)
        .containsExactly("model m has no standby, so it is lost with its node");

    holders = new Holders(on(A), on(B), on(B));
    runRounds(5);
    assertGauges(1, 1, 1);
    assertThat(counts.problems()).isEmpty();

    counts.clear();
    assertThat(registry.scrape()).doesNotContain("model=\"m\"");
  }

  @Test
  void aLeafReportsNoShortageThatOtherLeavesMayMeet() {
    becomeLeafThatHasFetchedB();
    mesh.place("{\"model\":\"m\",\"mode\":\"enforce\",\"replicas\":{\"min\":2}}");
    holders = new Holders(on(A));

    runRounds(15);

    assertThat(counts.problems()).isEmpty();
  }

  @Test
  void aLeafHoldsOnlyTheNodesThatItFollowsToAQuotaOfSites() {
    mesh.place("{\"model\":\"m\",\"mode\":\"enforce\",\"replicas\":{\"min\":2,\"per\":\"site\"}}");
    holders = new Holders(on(A));
    runRounds(15);
    assertThat(counts.problems()).hasSize(1);

    becomeLeafThatHasFetchedB();
    runRounds(5);
    assertThat(counts.problems()).isEmpty();

    holders = new Holders(on(B));
    runRounds(15);
    assertThat(counts.problems()).hasSize(1);
  }

  private void becomeLeafThatHasFetchedB() {
    far.attach(
        new FarMembers.Directory() {
          @Override
          public boolean isLeaf() {
            return true;
          }

          @Override
          public boolean isFar(NodeId node) {
            return node.equals(B);
          }

          @Override
          public CompletableFuture<List<Member>> ask(FarMembers.Question question) {
            return new CompletableFuture<>();
          }

          @Override
          public boolean isInUse(NodeId node) {
            return false;
          }
        });
  }

  private void runRounds(int rounds) {
    for (int round = 0; round < rounds; round++) {
      counts.onRound();
    }
  }

  private void assertGauges(double ready, double wanted, double standby) {
    assertThat(registry.scrape())
        .contains("rhizome_model_copies_ready{model=\"m\"} " + ready)
        .contains("rhizome_model_copies_wanted{model=\"m\"} " + wanted)
        .contains("rhizome_model_copies_standby{model=\"m\"} " + standby);
  }

  private static SortedMap<Long, List<NodeId>> on(NodeId... nodes) {
    return new TreeMap<>(Map.of(1L, List.of(nodes).stream().sorted().toList()));
  }
}
