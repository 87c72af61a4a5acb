// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import static io.rhizome.scheduler.Views.MILLI;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.Views;
import io.rhizome.scheduler.prompts.EngineCache;
import io.rhizome.scheduler.prompts.PrefixIndex;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.scheduler.prompts.PromptHistory;
import io.rhizome.scheduler.prompts.PromptLookup;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class FirstFinishTest {
  private static final long SECOND = 1_000 * MILLI;
  private static final int DESKTOP = 1;
  private static final int LAPTOP = 2;
  private static final int THIRD = 3;

  private final Router router = new FirstFinish();
  private final Views views = new Views();
  private final PrefixIndex index = new PrefixIndex();
  private final PromptHistory history = new PromptHistory(index, Views.MODEL);
  private Prompt prompt = Prompt.of(40, List.of());

  private static Forecast speed(boolean loaded, int loadSeconds, int tokenMillis) {
    return new Forecast(loaded, loadSeconds * SECOND, 0, tokenMillis * MILLI, 200, 0, false, false);
  }

  private void engine(int number, Forecast forecast) {
    engine(number, forecast, 0, 0);
  }

  private void engine(int number, Forecast forecast, int inFlight, long queueNanos) {
    long service = forecast.loaded() ? 5 * forecast.tokenNanos() : 0;
    NodeView node =
        Views.at(
            Views.bare(number),
            MILLI,
            new Load(inFlight, 1, queueNanos + forecast.queuedLoadNanos(), service));
    var _ = forecast.loaded() ? views.holder(node, 1) : views.evicted(node, 1);
    history.onForecast(0, node.id(), forecast);
  }

  private ClusterView view(int entry) {
    ClusterView view = views.at(0).from(entry);
    PromptLookup lookup = new PromptLookup(prompt, history);
    var _ = lookup.begin(Draws.REQUEST, view, new EngineCache(index, Views.MODEL));
    return lookup.over(view);
  }

  private Set<Integer> chosenAt(int... entries) {
    Set<Integer> chosen = new TreeSet<>();
    for (int entry : entries) {
      chosen.addAll(Draws.counts(router, view(entry), 20).keySet());
    }
    return chosen;
  }

  @Test
  void loadsOnTheFastMachineIfNoneHasTheModelLoaded() {
    engine(DESKTOP, speed(false, 2, 10));
    engine(LAPTOP, speed(false, 2, 100));
    assertThat(chosenAt(DESKTOP, LAPTOP, THIRD)).containsExactly(DESKTOP);
  }

  @Test
  void leavesALoadedSlowEngineOnlyIfTheLoadTakesLessThanItsLag() {
    engine(DESKTOP, speed(false, 5, 10));
    engine(LAPTOP, speed(true, 5, 100));
    assertThat(chosenAt(DESKTOP, LAPTOP, THIRD)).containsExactly(DESKTOP);
    history.onForecast(0, Views.node(DESKTOP), speed(false, 30, 10));
    assertThat(chosenAt(DESKTOP, LAPTOP, THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void waitsForTheFastEngineUntilItsQueueOutweighsTheLag() {
    engine(DESKTOP, speed(true, 2, 10), 2, 4 * SECOND);
    engine(LAPTOP, speed(true, 2, 100));
    assertThat(chosenAt(THIRD)).containsExactly(DESKTOP);
    views.put(Views.at(Views.bare(DESKTOP), MILLI, new Load(12, 1, 24 * SECOND, 50 * MILLI)));
    assertThat(chosenAt(THIRD)).containsExactly(LAPTOP);
  }

  private void report(int number, Load load) {
    views.put(Views.at(Views.bare(number), MILLI, load));
    router.onLoad(0, Views.MODEL, Views.node(number), load);
  }

  @Test
  void avoidsAFullerBatchWhoseFirstTokenComesSlightlySooner() {
    engine(DESKTOP, speed(true, 2, 20));
    engine(LAPTOP, speed(true, 2, 20));
    report(DESKTOP, new Load(30, 64, 0, 100 * MILLI));
    report(LAPTOP, new Load(2, 64, 0, 120 * MILLI));

    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void goesBeyondTheKnownSlotsOfAnEngineAgainOnlyIfTheyHaveRisen() {
    engine(DESKTOP, speed(true, 2, 20));
    engine(LAPTOP, speed(true, 2, 20));
    Load full = new Load(1, 1, 4 * SECOND, 100 * MILLI);
    report(DESKTOP, new Load(10, 64, 0, 100 * MILLI));
    report(LAPTOP, full);
    assertThat(chosenAt(THIRD)).containsExactly(LAPTOP);

    router.onSent(0, Draws.REQUEST, router.route(Draws.REQUEST, view(THIRD), new Random(1)));
    report(LAPTOP, full);
    assertThat(chosenAt(THIRD)).containsExactly(DESKTOP);

    report(LAPTOP, new Load(2, 2, 2 * SECOND, 100 * MILLI));
    assertThat(chosenAt(THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void spreadsABurstOverBatchesThatAreAboutEquallyFull() {
    engine(DESKTOP, speed(true, 2, 20));
    engine(LAPTOP, speed(true, 2, 20));
    report(DESKTOP, new Load(10, 64, 0, 100 * MILLI));
    report(LAPTOP, new Load(11, 64, 0, 100 * MILLI));

    assertThat(chosenAt(THIRD)).containsExactly(DESKTOP, LAPTOP);
  }

  @Test
  void ignoresSmallDifferencesOfSpeed() {
    engine(DESKTOP, speed(true, 2, 20), 1, 100 * MILLI);
    engine(LAPTOP, speed(true, 2, 28));
    assertThat(chosenAt(THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void triesAnUnknownPeerOnlyForTheUserOfASlowEngine() {
    engine(DESKTOP, speed(false, 2, 10));
    engine(LAPTOP, Forecast.unknown(false));
    assertThat(chosenAt(DESKTOP)).containsExactly(DESKTOP);
    history.onForecast(0, Views.node(DESKTOP), speed(false, 2, 100));
    assertThat(chosenAt(DESKTOP)).containsExactly(LAPTOP);
  }

  @Test
  void usesItsOwnEngineFirstAndOtherwiseSharesOneLoad() {
    engine(DESKTOP, Forecast.unknown(false));
    engine(LAPTOP, Forecast.unknown(false));
    assertThat(chosenAt(DESKTOP)).containsExactly(DESKTOP);
    assertThat(chosenAt(LAPTOP)).containsExactly(LAPTOP);
    assertThat(chosenAt(THIRD, THIRD + 1)).hasSize(1);
  }

  @Test
  void sparesAModelInUseWhileAnotherMachineHasRoom() {
    engine(DESKTOP, new Forecast(false, SECOND, 0, 10 * MILLI, 200, SECOND, true, false));
    engine(LAPTOP, speed(false, 2, 100));
    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(LAPTOP);
    assertThat(Explanation.of(Draws.REQUEST, view(THIRD), router, new Random(1)).holders())
        .extracting(Explanation.Holder::verdict)
        .containsExactly(
            "chosen; cold: must load the model first", "would push a model in use out of memory");
  }

  @Test
  void countsTheReloadOfARecentlyUsedModel() {
    engine(DESKTOP, new Forecast(false, SECOND, 0, 10 * MILLI, 200, SECOND, false, false));
    engine(LAPTOP, speed(false, 2, 10));
    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void usesAPreferredMachineWhileItIsFree() {
    engine(DESKTOP, speed(true, 2, 10));
    engine(LAPTOP, speed(false, 2, 100).asPreferred());
    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(LAPTOP);
    views.put(Views.at(Views.bare(LAPTOP), MILLI, new Load(1, 1, Forecast.ASSUMED_LOAD_NANOS, 0)));
    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(DESKTOP);
  }

  @Test
  void explainsThatAPreferenceDecidedWhetherTheOtherMachineIsFasterOrSlower() {
    for (int tokenMillis : new int[] {10, 1_000}) {
      engine(DESKTOP, speed(true, 2, tokenMillis));
      engine(LAPTOP, speed(true, 2, 100).asPreferred());
      assertThat(Explanation.of(Draws.REQUEST, view(THIRD), router, new Random(1)).changes())
          .extracting(Explanation.Change::condition)
          .containsExactly("but for this verdict: another machine is preferred");
    }
  }

  @Test
  void sendsARequestWithoutAPromptToAnEngineThatHasTheModelLoaded() {
    prompt = Prompt.NONE;
    engine(DESKTOP, speed(false, 1, 10));
    engine(LAPTOP, speed(true, 2, 100));
    assertThat(chosenAt(DESKTOP, THIRD)).containsExactly(LAPTOP);
  }

  @Test
  void takesANodeWithoutAForecastForNoFasterThanItsOwnEngine() {
    engine(DESKTOP, speed(false, 2, 100));
    engine(LAPTOP, Forecast.unknown(false));
    history.onForecast(0, Views.node(LAPTOP), null);
    assertThat(chosenAt(DESKTOP)).containsExactly(DESKTOP);
  }
}
