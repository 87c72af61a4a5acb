// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.client.entry.EntryChoice.Disconnect;
import io.rhizome.client.entry.EntryChoice.Evacuate;
import io.rhizome.client.entry.EntryChoice.Fault;
import io.rhizome.client.entry.EntryChoice.Probe;
import io.rhizome.client.entry.EntryChoice.Step;
import io.rhizome.gossip.Endpoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the choice in virtual time, in steps of 10 ms. */
@Tag("slow")
final class EntryChoiceTest {
  private static final long MILLI = 1_000_000;
  private static final Entry FAR = entry("far");
  private static final Entry MIDDLE = entry("middle");
  private static final Entry NEAR = entry("near");
  private static final Entry NEIGHBOUR = entry("neighbour");
  private static final List<Entry> ALL = List.of(FAR, MIDDLE, NEAR, NEIGHBOUR);

  private final EntryChoice choice = new EntryChoice(ALL, 0);
  private final Map<Entry, Integer> rttMillis =
      new HashMap<>(Map.of(FAR, 240, MIDDLE, 80, NEAR, 20, NEIGHBOUR, 30));
  private final Set<Entry> cut = new HashSet<>();
  private final Map<Entry, Long> answersDue = new HashMap<>();
  private final List<Step> steps = new ArrayList<>();
  private long now;

  private static Entry entry(String host) {
    return new Entry(new Endpoint(host, 8001), null);
  }

  @BeforeEach
  void settle() {
    run(30);
    steps.clear();
  }

  private void run(double seconds) {
    for (long end = now + Math.round(seconds * 1_000) * MILLI; now < end; now += 10 * MILLI) {
      for (Entry entry : List.copyOf(answersDue.keySet())) {
        if (answersDue.getOrDefault(entry, Long.MAX_VALUE) <= now) {
          answersDue.remove(entry);
          choice.onAnswer(entry, now);
        }
      }
      choice.advance(now).forEach(this::execute);
    }
  }

  private void execute(Step step) {
    steps.add(step);
    if (step instanceof Probe probe && !cut.contains(probe.entry())) {
      answersDue.put(probe.entry(), now + rttMillis.getOrDefault(probe.entry(), 0) * MILLI);
    } else if (step instanceof Disconnect ended) {
      answersDue.remove(ended.entry());
    }
  }

  private long probes() {
    return steps.stream().filter(Probe.class::isInstance).count();
  }

  @Test
  void usesTheNearestEntry() {
    assertThat(choice.current()).contains(NEAR);
  }

  @Test
  void leavesASilentSiteAtOnceAndReturnsWithinThirtySeconds() {
    cut.addAll(List.of(NEAR, NEIGHBOUR));
    choice.onRequestBegun(NEAR, now);
    run(4);

    assertThat(steps).contains(new Evacuate(NEAR)).doesNotContain(new Disconnect(NEAR));
    assertThat(choice.current()).contains(MIDDLE);

    choice.onRequestEnded(NEAR, now);
    choice.onRequestBegun(MIDDLE, now);
    run(1_800);
    cut.clear();
    run(20);

    assertThat(choice.current()).contains(NEAR);
  }

  @Test
  void keepsALongRequestWhileItsEntryAnswersProbes() {
    choice.onRequestBegun(NEAR, now);
    run(1_800);

    assertThat(steps).doesNotContain(new Evacuate(NEAR), new Disconnect(NEAR));
  }

  @Test
  void blamesNoEntryIfItsOwnLinkIsCongested() {
    rttMillis.replaceAll((entry, rtt) -> rtt + 5_000);
    choice.onRequestBegun(NEAR, now);
    run(300);

    assertThat(steps).doesNotContain(new Evacuate(NEAR), new Disconnect(NEAR));
  }

  @Test
  void noticesSilenceAlthoughClientsGiveUpQuickly() {
    cut.add(NEAR);
    for (int i = 0; i < 10; i++) {
      choice.onRequestBegun(NEAR, now);
      run(0.5);
      choice.onRequestEnded(NEAR, now);
    }

    assertThat(choice.current()).contains(NEIGHBOUR);
  }

  @Test
  void reconnectsIfAllEntriesStaySilent() {
    cut.addAll(ALL);
    choice.onRequestBegun(NEAR, now);
    run(12);

    assertThat(steps).contains(new Disconnect(NEAR));
    assertThat(choice.current()).isEmpty();

    cut.clear();
    run(30);

    assertThat(choice.current()).contains(NEAR);
  }

  @Test
  void measuresAgainInAnotherNetwork() {
    rttMillis.putAll(Map.of(FAR, 10, NEAR, 200, NEIGHBOUR, 200));
    choice.onNetworkChange(now);
    run(2);

    assertThat(choice.current()).contains(FAR);
  }

  @Test
  void staysIfAnotherEntryIsHardlyNearer() {
    rttMillis.putAll(Map.of(NEAR, 100, NEIGHBOUR, 90, MIDDLE, 90));
    choice.onNetworkChange(now);
    run(10);

    assertThat(choice.current()).contains(NEAR);
  }

  @Test
  void probesOnceAnHourWhileIdle() {
    cut.add(FAR);
    run(300);
    steps.clear();
    run(2 * 3_600);

    assertThat(probes()).isBetween(1L, 2L);
  }

  @Test
  void spendsAFixedBudgetOnAddressesThatNeverAnswer() {
    List<Entry> hidden = IntStream.range(0, 20).mapToObj(i -> entry("10.0.0." + i)).toList();
    cut.addAll(hidden);
    choice.setEntries(Stream.concat(ALL.stream(), hidden.stream()).toList(), now);
    run(120);
    steps.clear();
    run(120);

    assertThat(probes()).isLessThan(100);
    assertThat(choice.current()).contains(NEAR);
  }

  @Test
  void avoidsForLongerAndLongerAnEntryThatAnswersOnlyProbes() {
    int failures = 0;
    for (int second = 0; second < 200; second++) {
      if (choice.current().filter(NEAR::equals).isPresent()) {
        choice.onFailure(NEAR, Fault.REQUEST, now);
        failures++;
      }
      run(1);
    }

    assertThat(failures).isBetween(2, 5);
  }

  @Test
  void leavesARemovedEntryAndLetsItsRequestEnd() {
    choice.onRequestBegun(NEAR, now);
    choice.setEntries(List.of(FAR, MIDDLE), now);
    run(5);

    assertThat(choice.current()).contains(MIDDLE);
    assertThat(steps).doesNotContain(new Disconnect(NEAR));

    choice.onRequestEnded(NEAR, now);
    run(1);

    assertThat(steps).contains(new Disconnect(NEAR));
  }
}
