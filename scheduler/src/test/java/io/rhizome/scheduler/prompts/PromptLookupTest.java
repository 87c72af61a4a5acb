// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Views;
import io.rhizome.scheduler.routers.FirstToken;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PromptLookupTest {
  private static final int BYTES = 8_192;
  private static final long PREFILL = 1_000 * MILLI;
  private static final Request REQUEST = Request.entering(Views.MODEL, 0, BYTES);

  private final PrefixIndex index = new PrefixIndex();
  private final PromptHistory history = new PromptHistory(index, Views.MODEL);
  private final Prompt prompt = Prompts.of(1, BYTES);
  private final PromptLookup lookup = new PromptLookup(prompt, history);

  private static NodeView engine(int number, long rttMillis, long queueMillis) {
    return Views.at(
        Views.bare(number), rttMillis * MILLI, new Load(0, 8, queueMillis * MILLI, PREFILL));
  }

  private static ClusterView view(NodeView... engines) {
    Views views = new Views();
    List.of(engines).forEach(engine -> views.holder(engine, 1));
    return views.from(0);
  }

  private PromptLookup.Probes begin(ClusterView view) {
    return lookup.begin(REQUEST, view, new EngineCache(index, Views.MODEL));
  }

  private void answer(int holder, int cachedBytes) {
    lookup.onReport(node(holder), new CacheReport(cachedBytes, BYTES), PREFILL);
    lookup.onProbeEnded(node(holder));
  }

  private NodeId chosen(ClusterView view) {
    Action action = new FirstToken().route(REQUEST, lookup.over(view), new Random(1)).action();
    return ((Action.Forward) action).holder();
  }

  @Test
  void crossesASlowLinkToTheCacheUnlessItsQueueIsLonger() {
    ClusterView view = view(engine(1, 1, 0), engine(2, 200, 300));
    assertThat(begin(view).awaited()).containsEntry(node(1), prompt).containsEntry(node(2), prompt);
    answer(1, 0);
    assertThat(lookup.isComplete()).isFalse();
    answer(2, 7_000);

    assertThat(lookup.isComplete()).isTrue();
    assertThat(chosen(view)).isEqualTo(node(2));
    assertThat(chosen(view(engine(1, 1, 0), engine(2, 200, 2_000)))).isEqualTo(node(1));
  }

  @Test
  void stopsWaitingForADistantHolderOnceANearOneHasThePrompt() {
    begin(view(engine(1, 1, 0), engine(2, 200, 0)));
    answer(1, 7_000);
    assertThat(lookup.isComplete()).isTrue();
  }

  @Test
  void remembersWhereItSentAConversationAndDoesNotWait() {
    history.onAnswered(node(2), Prompts.of(1, 7_680));
    ClusterView view = view(engine(1, 100, 0), engine(2, 200, 0));

    PromptLookup.Probes probes = begin(view);

    assertThat(probes.awaited()).isEmpty();
    assertThat(probes.background()).containsExactlyInAnyOrder(node(1), node(2));
    assertThat(chosen(view)).isEqualTo(node(2));
  }

  @Test
  void keepsAConversationFromAnEngineThatWasNeverMeasured() {
    ClusterView view = view(Views.at(Views.bare(1), MILLI, Load.UNKNOWN), engine(2, 1, 0));
    begin(view);
    answer(2, 7_000);
    assertThat(chosen(view)).isEqualTo(node(2));
  }

  @Test
  void findsItsHolderAmongHundreds() {
    history.onAnswered(node(150), prompt);
    ClusterView view =
        view(IntStream.range(1, 200).mapToObj(i -> engine(i, i / 20, 0)).toArray(NodeView[]::new));
    assertThat(begin(view).awaited()).hasSize(8).containsKey(node(150));
    assertThat(chosen(view)).isEqualTo(node(150));
  }

  @Test
  void sendsNoHashesOutOfTheResidencyZone() {
    Place eu = new Place("r", "s", "edge", "eu", 0);
    Place us = new Place("r", "t", "edge", "us", 0);
    ClusterView view =
        new Views()
            .put(Views.with(Views.bare(0), eu))
            .holder(Views.with(engine(1, 1, 0), eu), 1)
            .holder(Views.with(engine(2, 1, 0), us), 1)
            .holder(Views.with(engine(3, 50, 0), us), 1)
            .rules(new RouteRules(List.of("eu"), List.of(), 0))
            .from(0);
    assertThat(begin(view).awaited()).isEqualTo(Map.of(node(1), prompt, node(2), Prompt.NONE));
  }

  @Test
  void explainsTheCachedShareAndThePrefillThatIsLeft() {
    ClusterView view = view(engine(1, 1, 0), engine(2, 1, 0));
    begin(view);
    answer(1, Integer.MAX_VALUE);
    answer(2, BYTES / 4);

    List<Explanation.Holder> holders =
        Explanation.of(REQUEST, lookup.over(view), new FirstToken(), new Random(1)).holders();

    assertThat(holders).extracting(Explanation.Holder::cachedShare).containsExactly(1.0, 0.25);
    assertThat(holders.get(1).estimate().serviceNanos()).isBetween(750 * MILLI, 760 * MILLI);
  }
}
