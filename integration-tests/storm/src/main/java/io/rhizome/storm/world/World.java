// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.Scheduler;
import io.rhizome.storm.jvm.ThreadHooks;
import io.rhizome.storm.net.Network;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * One run in virtual time, which its seed fixes. Only one thread runs at a time, and it runs until
 * it waits, so a scenario's threads share their state without locks.
 */
public final class World {
  /** The exit status if an option names something unknown. */
  public static final int WRONG_USAGE = 2;

  /** The option that ends a run at its first violation. */
  public static final String FAIL_FAST = "fail-fast";

  private static final int MAX_VIOLATIONS = 20;
  private static final Duration POLL = Duration.ofMillis(500);

  private final long seed;
  private final Path directory;
  private final Map<String, String> options;
  private final Network network;
  private final Journal journal;
  private final SortedMap<String, Integer> reached = new TreeMap<>();
  private int violations;

  /** Work that may fail, which is then a violation. */
  @FunctionalInterface
  public interface Work {
    void run() throws Exception;
  }

  private World(long seed, Path directory, Map<String, String> options) throws IOException {
    this.seed = seed;
    this.directory = directory;
    this.options = options;
    network = Network.create(seed);
    journal = new Journal(directory.resolve("journal.log"));
  }

  /**
   * Plays a scenario. The arguments are its class, the seed, a directory, and NAME=VALUE options.
   */
  public static void main(String[] args) throws IOException, ReflectiveOperationException {
    Map<String, String> options = new TreeMap<>();
    Arrays.stream(args)
        .skip(3)
        .map(word -> word.split("=", 2))
        .forEach(pair -> options.put(pair[0], pair[1]));
    World world = new World(Long.parseLong(args[1]), Path.of(args[2]), options);
    try (PrintWriter turns =
        new PrintWriter(world.directory.resolve("turns.log").toFile(), StandardCharsets.UTF_8)) {
      if (options.containsKey("trace")) {
        Scheduler.traceTo(turns);
      }
      world.play(Class.forName(args[0]).asSubclass(Scenario.class).getConstructor().newInstance());
    }
    Coverage.write();
    Scheduler.exit(world.violations == 0 ? 0 : 1);
  }

  private void play(Scenario scenario) {
    Thread.setDefaultUncaughtExceptionHandler((thread, e) ->
        violation(
            "no thread dies",
            thread.getName() + " of " + Host.current() + ": " + Journal.trace(e)));
    guarded(() -> scenario.play(this));
    reached.forEach((state, count) -> System.out.println("reached " + count + " " + state));
    System.out.printf(
        Locale.ROOT, "end history=%016x seconds=%d%n", Scheduler.history(), now().toSeconds());
    journal.note("END with " + violations + " violations");
  }

  /** Returns a source of randomness that depends only on the seed and the purpose. */
  public Random random(String purpose) {
    return new Random(new SplittableRandom(seed * 31 + purpose.hashCode()).nextLong());
  }

  /** Returns an option of the command line. */
  public Optional<String> option(String name) {
    return Optional.ofNullable(options.get(name));
  }

  /**
   * Returns the names that an option lists, unless it is absent or {@code default}. The word {@code
   * none} lists none.
   */
  public Optional<List<String>> choice(String option, Set<String> known, String remedy) {
    Optional<List<String>> names =
        option(option)
            .filter(list -> !list.equals("default"))
            .map(list -> list.equals("none") ? List.of() : List.of(list.split(",", -1)));
    List<String> unknown =
        names.orElse(List.of()).stream().filter(name -> !known.contains(name)).toList();
    if (!unknown.isEmpty()) {
      System.out.println(
          "--" + option + " takes some of " + known + ", not " + unknown + "; " + remedy);
      Scheduler.exit(WRONG_USAGE);
    }
    return names;
  }

  /** The directory of the run, which holds the journal and the hosts' disks. */
  public Path directory() {
    return directory;
  }

  public Network network() {
    return network;
  }

  public Journal journal() {
    return journal;
  }

  /** Adds a host to the network. */
  public Host host(String name, String address) {
    Host host = new Host(name);
    network.assign(host, address);
    return host;
  }

  /** The virtual time since the start. */
  public Duration now() {
    return Duration.ofNanos(Scheduler.nowNanos());
  }

  /** Lets virtual time pass for the calling thread. */
  public void pass(Duration time) {
    ThreadHooks.work(time.toNanos());
  }

  /** Waits until a condition holds, and returns false if it does not within the limit. */
  public boolean await(Duration limit, BooleanSupplier condition) {
    Duration end = now().plus(limit);
    while (!condition.getAsBoolean()) {
      if (now().compareTo(end) >= 0) {
        return false;
      }
      pass(POLL);
    }
    return true;
  }

  /** Runs work in a new thread of the calling process. The future completes when it ends. */
  public CompletableFuture<Void> spawn(String name, Work work) {
    return CompletableFuture.runAsync(() -> guarded(work), task -> new Thread(task, name).start());
  }

  private void guarded(Work work) {
    try {
      work.run();
    } catch (Exception | AssertionError | LinkageError | VirtualMachineError e) {
      violation("the scenario runs", Journal.trace(e));
    }
  }

  /**
   * Reports a broken promise. Without {@link #FAIL_FAST}, the run goes on, and fails at its end.
   */
  public void violation(String promise, String evidence) {
    journal.note("VIOLATION " + promise + ": " + evidence);
    if (++violations <= MAX_VIOLATIONS) {
      System.out.println(
          "violation "
              + promise
              + ": at "
              + Journal.time()
              + " s: "
              + evidence.strip().replace("\n", "\n  "));
    }
    if (options.containsKey(FAIL_FAST)) {
      Scheduler.exit(1);
    }
  }

  /** Records a fault under the number by which {@code --strikes} chooses it. */
  public void struck(int strike, String fault) {
    reached("fault " + fault);
    journal.note("STRIKE " + strike + " " + fault);
    System.out.println("strike " + strike + " " + fault);
  }

  /** Reports a measurement to the command that started the run. */
  public void measured(String name, double value) {
    journal.note("MEASURED " + name + " " + value);
    System.out.printf(Locale.ROOT, "measured %s=%.3f%n", name, value);
  }

  /** Counts a state worth testing, so that runs that never come there show. */
  public void reached(String state) {
    reached.merge(state, 1, Integer::sum);
  }
}
