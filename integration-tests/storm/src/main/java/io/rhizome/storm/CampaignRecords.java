// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.policy.raft.disk.ForcedFile;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The outcomes of a campaign's seeds. Each has a file that is replaced atomically, so a stop loses
 * only the running seed.
 */
record CampaignRecords(Path directory) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The summary compares so many of the first seeds with as many of the last. */
  private static final int WINDOW = 50;

  /**
   * The outcome of one seed.
   *
   * @param promise the first promise that broke; empty if the seed passed
   * @param strikes the faults that suffice to break it, as {@code --strikes} takes them; empty for
   *     all
   */
  record Outcome(long seed, String build, int minutes, String promise, String strikes) {
    boolean failed() {
      return !promise.isEmpty();
    }

    String replay() {
      return "deploy/storm --seed "
          + seed
          + " --minutes "
          + minutes
          + (strikes.isEmpty() ? "" : " --strikes " + strikes);
    }
  }

  void save(Outcome outcome) throws IOException {
    Files.createDirectories(directory);
    ForcedFile.replace(
        directory.resolve(outcome.seed() + ".json"), JSON.writeValueAsBytes(outcome));
  }

  /** Returns the outcomes in the order of their seeds. */
  List<Outcome> read() throws IOException {
    List<Outcome> outcomes = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.json")) {
        for (Path file : files) {
          outcomes.add(JSON.readValue(file.toFile(), Outcome.class));
        }
      }
    }
    outcomes.sort(Comparator.comparingLong(Outcome::seed));
    return outcomes;
  }

  /**
   * Returns the seeds without an outcome, from the first that has one, or else from {@code start}.
   */
  LongStream unplayed(long start) throws IOException {
    SortedSet<Long> played = new TreeSet<>(read().stream().map(Outcome::seed).toList());
    return LongStream.range(played.isEmpty() ? start : played.first(), Long.MAX_VALUE)
        .filter(seed -> !played.contains(seed));
  }

  /** Lists the failed seeds by their first broken promise, and then the totals. */
  String summary() throws IOException {
    List<Outcome> all = read();
    StringBuilder text = new StringBuilder();
    all.stream()
        .filter(Outcome::failed)
        .collect(Collectors.groupingBy(Outcome::promise, TreeMap::new, Collectors.toList()))
        .forEach((promise, seeds) -> {
          text.append(promise).append(": ").append(seeds.size()).append('\n');
          seeds.forEach(one -> text.append("  %s  # at %s\n".formatted(one.replay(), one.build())));
        });
    int window = Math.min(WINDOW, all.size());
    return text
        + String.format(
            Locale.ROOT,
            "campaign seeds=%d failed=%d first_failed=%d/%d last_failed=%d/%d",
            all.size(),
            countFailed(all),
            countFailed(all.subList(0, window)),
            window,
            countFailed(all.subList(all.size() - window, all.size())),
            window);
  }

  static long countFailed(List<Outcome> outcomes) {
    return outcomes.stream().filter(Outcome::failed).count();
  }
}
