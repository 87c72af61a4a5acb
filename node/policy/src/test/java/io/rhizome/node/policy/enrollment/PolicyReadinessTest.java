// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.policy.access.TestPolicy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class PolicyReadinessTest {
  private static final CompletableFuture<Void> REPLAYED = CompletableFuture.completedFuture(null);

  private final TestPolicy policy = new TestPolicy(0);

  @Test
  void aJoinedNodeAwaitsTheVersionThatEnrolledIt() {
    PolicyReadiness first = new PolicyReadiness(policy.store(), 2, REPLAYED);
    AtomicInteger arrivals = new AtomicInteger();
    first.onArrival(arrivals::incrementAndGet);

    policy.put("Tenant", "one", "{}");
    assertThat(first.isAwaited()).isTrue();
    assertThat(arrivals).hasValue(0);

    policy.put("Tenant", "two", "{}");
    assertThat(first.isAwaited()).isFalse();
    assertThat(arrivals).hasValue(1);
  }

  @Test
  void aCopyCountsOnlyIfItIsAsNewAsTheEnrollments() {
    policy.put("Tenant", "one", "{}");
    assertThat(new PolicyReadiness(policy.store(), 5, REPLAYED).isAwaited()).isTrue();
    assertThat(new PolicyReadiness(policy.store(), 1, REPLAYED).isAwaited()).isFalse();
  }

  @Test
  void aVoterAwaitsTheReplayOfItsLog() {
    policy.put("Tenant", "one", "{}");
    CompletableFuture<Void> replayed = new CompletableFuture<>();
    PolicyReadiness first = new PolicyReadiness(policy.store(), 1, replayed);
    assertThat(first.isAwaited()).isTrue();

    replayed.complete(null);
    assertThat(first.isAwaited()).isFalse();
  }

  @Test
  void theFirstNodesOfAMeshAwaitNothing() {
    assertThat(new PolicyReadiness(policy.store(), 0, REPLAYED).isAwaited()).isFalse();
  }

  @Test
  void aStartGoesOnWithAProblemIfNoVoterAnswers() throws InterruptedException {
    PolicyReadiness first = new PolicyReadiness(policy.store(), 1, REPLAYED);
    assertThat(first.problems()).isEmpty();
    first.await(Duration.ZERO);
    assertThat(first.isAwaited()).isTrue();
    assertThat(first.problems()).extracting(Problem::kind).containsExactly("policy-incomplete");

    policy.put("Tenant", "one", "{}");
    assertThat(first.problems()).isEmpty();
    assertThat(first.isAwaited()).isFalse();
  }
}
