// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import io.rhizome.storm.CampaignRecords.Outcome;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Plays new seeds. The script {@code deploy/campaign} runs it from a frozen copy of the build. */
@Command(
    name = "deploy/campaign [play | renew | status]",
    description = {
      "Play new storms at the lowest priority. Stop with Ctrl-C; the next run resumes.",
      "`renew` first replaces the frozen build with the checkout's. `status` only prints the results.",
      "Exit status: 1 if a seed of this run failed."
    },
    showDefaultValues = true)
public final class Campaign implements Callable<Integer> {
  /** The journals of later failures of one build are not kept. Their seeds can be replayed. */
  private static final int MAX_JOURNALS = 20;

  /** One seed in so many is played twice. With 20, all of them would have the same mesh. */
  private static final int REPLAY_PERIOD = 19;

  /**
   * A shell's exit statuses for SIGHUP, SIGINT, SIGKILL and SIGTERM, which say nothing about a
   * seed.
   */
  private static final Set<Integer> STOPPED = Set.of(129, 130, 137, 143);

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Show this help.")
  boolean help;

  @Option(names = "--seeds", paramLabel = "N", description = "Stop after so many new seeds.")
  int seeds = 1_000;

  @Option(names = "--minutes", paramLabel = "N", description = "The virtual minutes of faults.")
  int minutes = 10;

  @Option(
      names = "--parallel",
      paramLabel = "N",
      description = "The number of storms at a time. Each takes a core and 2 GB.")
  int parallel = 1;

  @Option(names = "--no-shrink", description = "Do not replay a failed seed with fewer faults.")
  boolean noShrink;

  @Option(names = "--status", hidden = true)
  boolean status;

  private final CampaignRecords records;
  private final String build;
  private final Player player;
  private final PrintWriter out;

  /** Plays one storm. */
  @FunctionalInterface
  interface Player {
    WorldJvm.Result play(long seed, List<String> options) throws IOException, InterruptedException;
  }

  Campaign(CampaignRecords records, String build, Player player, PrintWriter out) {
    this.records = records;
    this.build = build;
    this.player = player;
    this.out = out;
  }

  /** Takes the directory of the records, the name of the build, and then the options. */
  public static void main(String[] args) {
    if (!WorldJvm.SUPPORTED) {
      System.err.println(WorldJvm.NEEDS + ", and this is JDK " + Runtime.version());
      System.exit(CommandLine.ExitCode.USAGE);
    }
    Campaign campaign =
        new Campaign(
            new CampaignRecords(Path.of(args[0])),
            args[1],
            (seed, options) -> MeshShape.ofSeed(seed).play(seed, null, options),
            new PrintWriter(System.out, true, StandardCharsets.UTF_8));
    System.exit(new CommandLine(campaign).execute(Arrays.copyOfRange(args, 2, args.length)));
  }

  @Override
  public Integer call() throws IOException {
    if (seeds < 1 || minutes < 1 || parallel < 1) {
      out.println(
          "--seeds, --minutes and --parallel must be at least 1, and are %s, %s and %s"
              .formatted(seeds, minutes, parallel));
      return CommandLine.ExitCode.USAGE;
    }
    long failedBefore = CampaignRecords.countFailed(records.read());
    try {
      if (!status) {
        // A seed takes longer than a second, so a later campaign repeats none of an earlier one.
        playAll(records.unplayed(Instant.now().getEpochSecond()).limit(seeds).iterator());
      }
    } catch (InterruptedException e) {
      out.println("the storm was stopped; run the command again to resume");
      return 130;
    }
    out.println(records.summary());
    return CampaignRecords.countFailed(records.read()) > failedBefore ? 1 : 0;
  }

  /** Ends all storms as soon as one is stopped, or cannot be recorded. */
  private void playAll(Iterator<Long> unplayed) throws IOException, InterruptedException {
    ExecutorService runners = Cores.newRunners(Math.min(parallel, seeds));
    CompletionService<Long> played = new ExecutorCompletionService<>(runners);
    try {
      for (int running = 0; running > 0 || unplayed.hasNext(); running--) {
        for (; running < parallel && unplayed.hasNext(); running++) {
          long seed = unplayed.next();
          var _ =
              played.submit(() -> {
                playAndShrink(seed);
                return seed;
              });
        }
        played.take().get();
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InterruptedException stopped) {
        throw stopped;
      }
      throw new IOException("a seed could not be played or recorded", e);
    } finally {
      runners.shutdownNow();
    }
  }

  private void playAndShrink(long seed) throws IOException, InterruptedException {
    List<Outcome> before = records.read();
    out.println(
        "playing seed "
            + seed
            + " at "
            + build
            + "; "
            + CampaignRecords.countFailed(before)
            + " of "
            + before.size()
            + " have failed");
    WorldJvm.Result result = play(seed, List.of("minutes=" + minutes));
    boolean replayDue = !before.isEmpty() && (seed - before.get(0).seed()) % REPLAY_PERIOD == 0;
    boolean differs = replayDue && result.passed() && !repeats(seed, result);
    String promise = differs ? "a seed repeats its history" : result.brokenPromise();
    Outcome outcome = new Outcome(seed, build, minutes, promise, "");
    List<Outcome> ofBuild =
        records.read().stream().filter(one -> one.build().equals(build)).toList();
    records.save(outcome);
    if (outcome.failed()) {
      out.println("seed " + seed + " FAILED: " + promise + "\n" + result.failures());
      if (CampaignRecords.countFailed(ofBuild) < MAX_JOURNALS) {
        keepJournal(result, seed);
      }
    }
    result.delete();
    if (!result.passed()
        && !noShrink
        && ofBuild.stream()
            .noneMatch(
                one -> one.promise().equals(outcome.promise()) && !one.strikes().isEmpty())) {
      Shrinking.shrink(result.strikes(), strikes -> failsAgain(outcome, Shrinking.option(strikes)));
    }
  }

  private boolean repeats(long seed, WorldJvm.Result first)
      throws IOException, InterruptedException {
    WorldJvm.Result again = play(seed, List.of("minutes=" + minutes));
    if (!again.passed()) {
      out.println("the replay FAILED: " + again.brokenPromise() + "\n" + again.failures());
    }
    again.delete();
    out.println(
        "seed %s had the history hash %s, and %s in its replay"
            .formatted(seed, first.history(), again.history()));

    return again.passed() && again.history().equals(first.history());
  }

  private boolean failsAgain(Outcome first, String strikes)
      throws IOException, InterruptedException {
    Outcome smaller = new Outcome(first.seed(), build, minutes, first.promise(), strikes);
    out.println("shrinking: " + smaller.replay());
    WorldJvm.Result result =
        play(
            first.seed(),
            List.of("minutes=" + minutes, "strikes=" + strikes, World.FAIL_FAST + "=true"));
    result.delete();
    boolean fails = result.brokenPromise().equals(first.promise());
    if (fails) {
      records.save(smaller);
    }
    return fails;
  }

  private WorldJvm.Result play(long seed, List<String> options)
      throws IOException, InterruptedException {
    WorldJvm.Result result = player.play(seed, options);
    if (STOPPED.contains(result.status())) {
      result.delete();
      throw new InterruptedException();
    }
    return result;
  }

  private void keepJournal(WorldJvm.Result result, long seed) throws IOException {
    Path journal = result.directory().resolve("journal.log");
    if (Files.exists(journal)) {
      out.println(
          "journal: "
              + Files.move(
                  journal,
                  records.directory().resolve(seed + ".log"),
                  StandardCopyOption.REPLACE_EXISTING));
    }
  }
}
