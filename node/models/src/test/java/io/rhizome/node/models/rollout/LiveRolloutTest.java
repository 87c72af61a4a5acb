// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LiveRolloutTest {
  private int begun;

  private CompletableFuture<?> begin(boolean load, @Nullable Obstacle obstacle) {
    return LiveRollout.unlessForbidden(
        new Operation(load ? Operation.Kind.LOAD : Operation.Kind.UNLOAD, 2),
        obstacle,
        () -> CompletableFuture.completedFuture(++begun));
  }

  @Test
  void anObstacleStopsLoadsButNotUnloads() {
    assertThatThrownBy(begin(true, Obstacle.DRAINING)::join)
        .hasRootCauseMessage("the node is drained or paused");
    assertThat(begun).isZero();
    assertThat(begin(false, Obstacle.DRAINING)).isCompleted();
    assertThat(begin(true, null)).isCompleted();
  }
}
