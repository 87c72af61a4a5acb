// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MODEL;
import static io.rhizome.scheduler.Views.bare;
import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Request.Path;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.routers.HotCold;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Candidates that evicted a model, under a policy that loads nothing on demand. */
class EvictedCandidatesTest {
  private static final Request REQUEST = Request.entering(MODEL, 0, 100);

  private static Action decided(Request request, Views views) {
    return new HotCold().route(request, views.from(0), new Random(1)).action();
  }

  private static Action forward(int number, long version) {
    return new Action.Forward(node(number), null, version);
  }

  private static Request sentBy(int number) {
    return REQUEST.withPath(new Path(List.of(node(number)), 0, null, new TreeSet<NodeId>()));
  }

  @Test
  void routesToANodeThatEvictedTheModelIfNoneHasItLoaded() {
    assertThat(decided(REQUEST, new Views().evicted(bare(1), 1).put(bare(0))))
        .isEqualTo(forward(1, 1));
    assertThat(decided(REQUEST, new Views().evicted(bare(0), 1))).isEqualTo(new Action.RunHere(1));
  }

  @Test
  void doesNotReloadAModelThatAnOperatorUnloaded() {
    Views views = new Views().cold(bare(1), 1).put(bare(0));

    assertThat(decided(REQUEST, views)).isInstanceOf(Action.Refuse.class);
    assertThat(decided(REQUEST, views.evicted(bare(2), 1))).isEqualTo(forward(2, 1));
  }

  @Test
  void prefersANodeThatHasTheModelLoaded() {
    assertThat(decided(REQUEST, new Views().evicted(bare(0), 1).holder(bare(1), 1)))
        .isEqualTo(forward(1, 1));
  }

  @Test
  void anOlderVersionDoesNotStandInForAnEvictedOne() {
    assertThat(decided(REQUEST, new Views().evicted(bare(1), 2).holder(bare(2), 1).put(bare(0))))
        .isEqualTo(forward(1, 2));
    assertThat(decided(sentBy(1), new Views().evicted(bare(0), 2).holder(bare(0), 1)))
        .isEqualTo(new Action.RunHere(2));
  }

  @Test
  void aFullHolderDoesNotTriggerAReloadElsewhere() {
    Views views = new Views().put(bare(0)).holder(bare(1), 1).full(1, 1_000).evicted(bare(2), 1);

    assertThat(decided(REQUEST, views)).isInstanceOf(Action.Refuse.class);
  }

  @Test
  void aForwardedRequestReloadsTheModelLocally() {
    assertThat(decided(sentBy(1), new Views().evicted(bare(0), 1).holder(bare(2), 1)))
        .isEqualTo(new Action.RunHere(1));
  }
}
