// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.identity.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.access.TestPolicy;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class FirstPolicyTest {
  private final TestPolicy policy = new TestPolicy(0);

  @Test
  void aJoinedNodeAwaitsTheVersionThatAdmittedIt() {
    FirstPolicy first = new FirstPolicy(policy.store(), 2);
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
  void aNodeWithACopyAwaitsNothingEvenIfTheCopyIsOlderThanItsEnrollments() {
    policy.put("Tenant", "one", "{}");
    assertThat(new FirstPolicy(policy.store(), 5).isAwaited()).isFalse();
  }

  @Test
  void theFirstNodesOfAMeshAwaitNothing() {
    assertThat(new FirstPolicy(policy.store(), 0).isAwaited()).isFalse();
  }

  @Test
  void aStartGoesOnIfNoVoterAnswers() throws InterruptedException {
    FirstPolicy first = new FirstPolicy(policy.store(), 1);
    first.await(Duration.ZERO);
    assertThat(first.isAwaited()).isTrue();

    policy.put("Tenant", "one", "{}");
    assertThat(first.isAwaited()).isFalse();
  }
}
