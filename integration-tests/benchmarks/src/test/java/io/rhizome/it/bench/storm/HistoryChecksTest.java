// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class HistoryChecksTest {
  private static final String FOLLOWER = "d1";
  private static final String IN_REACH = "no request fails while a holder is in reach";
  private static final String ARRIVES = "policy arrives wherever it can";

  private final List<Event> events = new ArrayList<>();

  private List<String> violated() {
    return HistoryChecks.check(events).stream().map(Event.Violation::invariant).toList();
  }

  private void fault(long fromSecond, long toSecond, Impact impact) {
    events.add(new Event.Fault("fault", fromSecond * 1000, toSecond * 1000, impact));
  }

  private void kill(long fromSecond, long toSecond, String host) {
    Impact down = Impact.on(Impact.Effect.DOWN, host);
    events.add(new Event.Fault("kill " + host, fromSecond * 1000, toSecond * 1000, down));
  }

  private static Impact broken(String... links) {
    return new Impact(Impact.Effect.NONE, Set.of(), Set.of(), Set.of(links));
  }

  private void request(long second, String entry, String model, Event.Outcome outcome, String by) {
    events.add(
        new Event.Request(entry, model, second * 1000, second * 1000 + 500, outcome, by, ""));
  }

  private void failure(long second, String entry) {
    request(second, entry, Layout.PINNED_MODEL, Event.Outcome.FAILED, "");
  }

  private void write(long second, String host, int version) {
    events.add(new Event.Write(host, "counter", version, version, second * 1000));
  }

  private void read(long second, String host, int version, int value, String ledTerm) {
    long millis = second * 1000;
    events.add(
        new Event.Read(
            host,
            millis,
            millis,
            version,
            Map.of("counter", value),
            ledTerm,
            !host.equals(FOLLOWER)));
  }

  private void read(long second, String host, int version) {
    read(second, host, version, version, "");
  }

  private void version(long fromSecond, long toSecond, int version, String... entries) {
    events.add(
        new Event.Version("asker", List.of(entries), fromSecond * 1000, toSecond * 1000, version));
  }

  private void switchAt(long second, String host) {
    events.add(new Event.Completed(host, (second - 40) * 1000));
    version(second, second, 2, host);
  }

  @Test
  void theOldVersionIsPermittedUntilItsEntryHasSwitched() {
    version(10, 10, 2, "a1");
    version(20, 20, 1, "a1");
    switchAt(100, "a1");
    version(99, 101, 1, "a1");
    version(110, 110, 1, "a2");
    assertThat(violated()).isEmpty();

    kill(120, 130, "a1");
    version(140, 140, 1, "a1");
    assertThat(violated()).containsExactly(PermittedVersions.INVARIANT);
  }

  @Test
  void aJobMayUseTheOldVersionOnlyIfOneOfItsNodesMayInItsLifetime() {
    switchAt(100, "a1");
    switchAt(200, "a3");
    version(150, 250, 1, "a1", "a3");
    fault(400, 410, broken(Impact.link("a3", "b1")));
    version(300, 405, 1, "a1", "a3");
    assertThat(violated()).isEmpty();

    version(300, 350, 1, "a1", "a3");
    assertThat(violated()).containsExactly(PermittedVersions.INVARIANT);
  }

  @Test
  void oneHolderThatIsDownExcusesNoFailure() {
    fault(10, 20, Impact.on(Impact.Effect.DOWN, "b1"));
    failure(15, "a1");

    assertThat(violated()).containsExactly(IN_REACH);
  }

  @Test
  void faultsOfAllHoldersExcuseFailuresUntilTheGraceHasPassed() {
    fault(10, 20, Impact.on(Impact.Effect.DOWN, "b1"));
    fault(10, 20, Impact.on(Impact.Effect.NOT_SERVING, "d1"));
    failure(15, "a1");
    failure(49, "a1");
    assertThat(violated()).isEmpty();

    failure(51, "a1");
    assertThat(violated()).containsExactly(IN_REACH);
  }

  @Test
  void brokenLinksExcuseFailuresOnlyAtFirstOrBesideAnotherFault() {
    fault(10, 300, broken("a1-b1", "a1-d1"));
    fault(200, 210, Impact.on(Impact.Effect.DOWN, "c1"));
    failure(35, "a1");
    failure(205, "a1");
    assertThat(violated()).isEmpty();

    failure(45, "a1");
    assertThat(violated()).containsExactly(IN_REACH);
  }

  @Test
  void theLastReleaseMustFailOverAndAnswerCorrectly() {
    fault(10, 20, Impact.on(Impact.Effect.DOWN, "b1"));
    failure(15, "a3");
    request(16, "a3", Layout.PINNED_MODEL, Event.Outcome.WRONG, "b1");

    assertThat(violated()).containsExactly(IN_REACH, "no answer is wrong");
  }

  @Test
  void theLastReleaseMustContinueStreamsCommitWritesAndLogNoError() {
    fault(10, 20, Impact.on(Impact.Effect.NOT_SERVING, "c1"));
    request(15, "a3", Layout.CHAT_MODEL, Event.Outcome.BROKE_OFF, "c1");
    events.add(new Event.FailedWrite("a3", 100_000, 100_000, "no leader"));
    events.add(new Event.FailedWrite("a3", 110_000, 110_000, "no leader"));
    events.add(new Event.LoggedError("a3", 120_000, "cannot save"));

    assertThat(violated())
        .containsExactly(
            "a stream continues while an engine is in reach",
            "writes succeed while a majority is in reach",
            "a fault explains each error in the log");
  }

  @Test
  void aNodeHoldsThePlacedModelBetweenTwoOfItsAnswers() {
    request(10, "a1", Layout.PLACED_MODEL, Event.Outcome.ANSWERED, "c1");
    request(20, "a1", Layout.PLACED_MODEL, Event.Outcome.FAILED, "");
    assertThat(violated()).isEmpty();

    request(30, "b1", Layout.PLACED_MODEL, Event.Outcome.ANSWERED, "c1");
    assertThat(violated()).containsExactly(IN_REACH);
  }

  @Test
  void findsAnAnswerFromOutsideTheResidencyZone() {
    request(10, "a1", Layout.PLACED_MODEL, Event.Outcome.ANSWERED, "d1");

    assertThat(violated()).containsExactly("nothing is where policy forbids it");
  }

  @Test
  void findsARequestThatOutlastsItsDeadline() {
    events.add(
        new Event.Request("a1", Layout.PINNED_MODEL, 0, 61_000, Event.Outcome.ANSWERED, "b1", ""));

    assertThat(violated()).containsExactly("a request ends by its deadline");
  }

  @Test
  void aStreamMayBreakOffOnlyDuringAFault() {
    Layout.ENGINE_HOSTS.forEach(host -> fault(10, 20, Impact.on(Impact.Effect.NOT_SERVING, host)));
    request(15, "a1", Layout.CHAT_MODEL, Event.Outcome.BROKE_OFF, "c1");
    request(99, "a1", Layout.CHAT_MODEL, Event.Outcome.BROKE_OFF, "c1");

    assertThat(violated()).containsExactly("no stream breaks without a fault");
  }

  @Test
  void aStreamMustContinueWhileAnotherEngineIsInReach() {
    fault(10, 20, Impact.on(Impact.Effect.NOT_SERVING, "c1"));
    request(15, "a1", Layout.CHAT_MODEL, Event.Outcome.BROKE_OFF, "c1");

    assertThat(violated()).containsExactly("a stream continues while an engine is in reach");
  }

  @Test
  void findsALaterVersionThatLacksAnAcknowledgedWrite() {
    write(1, "a1", 5);
    read(2, "b1", 4, 4, "");
    read(3, "b1", 6, 4, "");

    assertThat(violated()).containsExactly("no acknowledged write is lost");
  }

  @Test
  void policyMayGoBackOnlyAfterItsDiskFailed() {
    fault(10, 20, Impact.on(Impact.Effect.DISK, "b1"));
    read(15, "b1", 7);
    read(25, "b1", 6);
    read(15, "c1", 7);
    read(25, "c1", 6);

    assertThat(violated()).containsExactly("policy never goes back");
  }

  @Test
  void aCrashMayUndoOnlyWhatAFollowerShowedJustBefore() {
    kill(10, 20, FOLLOWER);
    read(9, FOLLOWER, 7);
    read(25, FOLLOWER, 6);
    assertThat(violated()).isEmpty();

    read(7, FOLLOWER, 7);
    assertThat(violated()).containsExactly("policy never goes back");
  }

  @Test
  void aFollowerKeepsWhatItShowsAfterItsRestart() {
    kill(10, 20, FOLLOWER);
    read(25, FOLLOWER, 7);
    read(30, FOLLOWER, 6);

    assertThat(violated()).containsExactly("policy never goes back");
  }

  @Test
  void aCrashUndoesNothingAtAVoter() {
    kill(10, 20, "b1");
    read(9, "b1", 7);
    read(25, "b1", 6);

    assertThat(violated()).containsExactly("policy never goes back");
  }

  @Test
  void aNodeOfEitherReleaseShowsItsOwnWrites() {
    write(1, "a1", 5);
    read(2, "a1", 4);
    write(3, "a3", 6);
    read(4, "a3", 5);

    assertThat(violated())
        .containsExactly("a node shows its own writes", "a node shows its own writes");
  }

  @Test
  void policyMustGoAroundABrokenLinkButNotIntoASiteThatIsCutOff() {
    fault(0, 100, new Impact(Impact.Effect.NONE, Set.of(), Set.of("a1-b1"), Set.of("a1-c1")));
    write(1, "a1", 5);
    write(2, "a1", 6);
    read(40, "c1", 4);
    read(50, "b1", 4);
    assertThat(violated()).isEmpty();

    read(50, "c1", 4);
    assertThat(violated()).containsExactly(ARRIVES);
  }

  @Test
  void oneVoterWithAFullDiskDoesNotExcuseRepeatedFailuresOfWritesElsewhere() {
    fault(0, 100, Impact.on(Impact.Effect.DISK, "a1"));
    for (long second : List.of(10L, 20L, 40L)) {
      events.add(new Event.FailedWrite("d1", second * 1000, second * 1000, "no space"));
      events.add(new Event.FailedWrite("a1", second * 2000, second * 2000, "no space"));
    }
    assertThat(violated()).isEmpty();

    events.add(new Event.FailedWrite("d1", 50_000, 50_000, "no space"));
    assertThat(violated()).containsExactly("writes succeed while a majority is in reach");
  }

  @Test
  void findsTwoLeadersOfOneTerm() {
    read(1, "a1", 1, 1, "0/3");
    read(2, "b1", 1, 1, "0/4");
    assertThat(violated()).isEmpty();

    read(3, "c1", 1, 1, "0/4");
    assertThat(violated()).containsExactly("a term has one leader");
  }

  @Test
  void onlyAFailedDiskExcusesAnErrorInTheLog() {
    fault(10, 20, Impact.on(Impact.Effect.DISK, "b1"));
    events.add(new Event.LoggedError("b1", 15_000, "cannot save"));
    events.add(new Event.LoggedError("c1", 15_000, "cannot save"));

    assertThat(violated()).containsExactly("a fault explains each error in the log");
  }
}
