// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import io.rhizome.node.cli.Main;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.VirtualProcess;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** One run of the {@code rhizome} command, as a process of a virtual host. */
public final class Program {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final CompletableFuture<Integer> end = new CompletableFuture<>();
  private final String line;
  private final VirtualProcess process;

  /** The exit status of a program that was killed, or that halted itself. */
  public static final int KILLED = 137;

  private static final int WRONG_USAGE = 2;

  /** Starts the command with these arguments. */
  public Program(World world, Host host, List<String> words) {
    line = "rhizome " + String.join(" ", words).replace(world.directory() + "/", "");
    world.journal().note("runs at " + host + ": " + line);
    process = host.start("main", () -> run(world, words));
    process.onEnd(() -> end.complete(KILLED));
  }

  private void run(World world, List<String> words) {
    int status =
        Main.run(
            new PrintWriter(out, true), new PrintWriter(err, true), words.toArray(String[]::new));
    world
        .journal()
        .note(
            "exit "
                + status
                + " of "
                + line
                + ": "
                + (out + " " + err).strip().replace("\n", "\n  "));
    end.complete(status);
    VirtualProcess.current().kill();
  }

  public VirtualProcess process() {
    return process;
  }

  /** Waits for the end, and kills the program if it does not come within the limit. */
  public Program await(Duration limit) {
    end.copy().completeOnTimeout(KILLED, limit.toNanos(), TimeUnit.NANOSECONDS).join();
    process.kill();
    return this;
  }

  public boolean succeeded() {
    return end.getNow(KILLED) == 0;
  }

  public boolean isRunning() {
    return !end.isDone();
  }

  /** Whether the command did not understand its arguments. */
  public boolean wasMisused() {
    return end.getNow(KILLED) == WRONG_USAGE;
  }

  /** The standard output so far. */
  public String out() {
    return out.toString();
  }

  /** The standard error so far. */
  public String err() {
    return err.toString();
  }

  public Program orThrow() {
    if (!succeeded()) {
      throw new IllegalStateException(toString());
    }
    return this;
  }

  @Override
  public String toString() {
    return line
        + (end.isDone() ? " ended with " + end.join() : " runs")
        + ": "
        + (out + " " + err).strip();
  }
}
