// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.view;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Peers;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class RouterTicksTest {
  private final List<Long> ticks = new ArrayList<>();

  private final class Throwing implements Router {
    @Override
    public String name() {
      return "throwing";
    }

    @Override
    public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
      return Candidates.of(request, view).refuse();
    }

    @Override
    public void onTick(long nowNanos) {
      ticks.add(nowNanos);
      throw new IllegalStateException("a defect of the router");
    }
  }

  @Test
  void aRouterThatThrowsStopsNeitherTheOthersNorTheTimer() {
    Peers peers = new Peers(() -> List.of(new Throwing(), new Throwing()));
    RouterTicks routerTicks = new RouterTicks();

    assertThat(routerTicks.tick(peers, 1)).isEmpty();
    assertThat(routerTicks.tick(peers, 2)).isEmpty();

    assertThat(ticks).containsExactly(1L, 1L, 2L, 2L);
  }
}
