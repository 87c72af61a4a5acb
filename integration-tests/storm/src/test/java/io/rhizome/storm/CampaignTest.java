// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class CampaignTest {
  private final Path directory;
  private final List<Long> played = new CopyOnWriteArrayList<>();

  CampaignTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @Test
  void resumesWithTheSeedThatWasStopped() throws IOException {
    run((seed, options) -> result(seed, played.isEmpty() ? 0 : 143), "--seeds=3");
    String out = run((seed, options) -> result(seed, 0), "--seeds=1");

    long first = played.get(0);
    assertThat(played).containsExactly(first, first + 1, first + 1);
    assertThat(out).contains("campaign seeds=2 failed=0");
  }

  @Test
  void playsSeedsAtOnceAndFillsTheGapOfAStoppedOne() throws IOException {
    CampaignRecords records = new CampaignRecords(directory.resolve("seeds"));
    records.save(new CampaignRecords.Outcome(7, "abc", 10, "", ""));
    records.save(new CampaignRecords.Outcome(9, "abc", 10, "", ""));
    CountDownLatch both = new CountDownLatch(2);

    run(
        (seed, options) -> {
          both.countDown();
          both.await();
          return result(seed, 0);
        },
        "--seeds=3",
        "--parallel=2");

    assertThat(played).containsExactlyInAnyOrder(8L, 10L, 11L);
  }

  @Test
  void replaysEveryNineteenthSeedAndFailsItIfItsHistoryDiffers() throws IOException {
    new CampaignRecords(directory.resolve("seeds"))
        .save(new CampaignRecords.Outcome(0, "abc", 10, "", ""));

    String out =
        run(
            (seed, options) -> result(seed, 0, "end history=" + (seed < 30 ? 1 : played.size())),
            "--seeds=40");

    assertThat(played).hasSize(42).containsSequence(19L, 19L).containsSequence(38L, 38L);
    assertThat(out).contains("a seed repeats its history: 1\n  deploy/storm --seed 38 ");
  }

  @Test
  void countsTheFailuresAmongTheLastFiftySeedsOfAllBuilds() throws IOException {
    CampaignRecords records = new CampaignRecords(directory.resolve("seeds"));
    for (int seed = 1; seed <= 52; seed++) {
      records.save(
          new CampaignRecords.Outcome(seed, "build-" + seed, 10, seed <= 3 ? "x" : "", ""));
    }

    assertThat(records.summary()).endsWith("seeds=52 failed=3 first_failed=3/50 last_failed=1/50");
  }

  @Test
  void takesOnlyTheCoresThatItMayUse() {
    assertThat(Cores.allowedBy(List.of("Cpus_allowed:\t4e", "Cpus_allowed_list:\t1-3,6")))
        .containsExactly(1, 2, 3, 6);
  }

  @Test
  void groupsFailuresByTheirFirstPromiseAndShrinksOneOfEach() {
    String out =
        run(
            (seed, options) ->
                options.size() == 1 || options.get(1).contains("2")
                    ? result(
                        seed,
                        1,
                        "strike 1 kill",
                        "strike 2 nat",
                        "strike 3 clock",
                        "violation nothing is silent: at 9 s: x",
                        "violation another: at 10 s: y")
                    : result(seed, 0),
            "--seeds=2");

    assertThat(out)
        .contains(
            "nothing is silent: 2\n",
            played.get(0) + " --minutes 10 --strikes 2  # at abc",
            (played.get(0) + 1) + " --minutes 10  # at abc",
            "seeds=2 failed=2");
  }

  @Test
  void shrinksToTwoFaultsThatFailOnlyTogether() throws Exception {
    assertThat(
            Shrinking.shrink(
                List.of(1, 2, 3, 4, 5, 6, 7, 8), kept -> kept.containsAll(List.of(5, 8))))
        .containsExactly(5, 8);
  }

  @Test
  void replaysNoChoiceOfFaultsTwice() throws Exception {
    List<List<Integer>> replays = new ArrayList<>();
    List<Integer> needed = List.of(3, 14, 16);

    assertThat(
            Shrinking.shrink(
                List.of(1, 3, 7, 14, 16), kept -> replays.add(kept) && kept.containsAll(needed)))
        .isEqualTo(needed);
    assertThat(replays).doesNotHaveDuplicates();
  }

  @Test
  void boundsTheReplaysOfAFailureThatNeedsAllFaults() throws Exception {
    List<Integer> all = IntStream.range(1, 40).boxed().toList();
    List<List<Integer>> replays = new ArrayList<>();

    assertThat(Shrinking.shrink(all, kept -> !replays.add(kept))).isEqualTo(all);
    assertThat(replays).hasSize(Shrinking.MAX_REPLAYS);
  }

  @Test
  void aReplayKnowsTheChosenStrikesThatDidNotOccur() throws IOException {
    WorldJvm.Result replay = result(1, 0, "strike 3 kill");

    assertThat(replay.omitted(List.of(3, 99))).containsExactly(99);
    assertThat(replay.omitted(List.of(0))).isEmpty();
  }

  private WorldJvm.Result result(long seed, int status, String... lines) throws IOException {
    played.add(seed);
    return new WorldJvm.Result(
        status,
        Stream.concat(Stream.of(lines), Stream.of("end history=1 seconds=1")).toList(),
        Files.createTempDirectory(directory, "run"));
  }

  private String run(Campaign.Player player, String... args) {
    StringWriter out = new StringWriter();
    new CommandLine(
            new Campaign(
                new CampaignRecords(directory.resolve("seeds")),
                "abc",
                player,
                new PrintWriter(out)))
        .execute(args);
    return out.toString();
  }
}
