// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.log;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The last lines of this run of a node, and those from before its start. Readers get both from
 * memory, so a disk that takes no writes hides nothing of this run.
 *
 * <p>Thread-safe. Only {@link #keepIn} and {@link #close} block. Has no thread and no timer.
 */
public final class NodeLog implements AutoCloseable {
  private static final String SOURCE = "NodeLog";
  private static final String STOPPED = "the node has stopped";

  private final InstantSource wall;
  private final Instant started;
  private final CrashFile crashFile;
  private final RecentLines recent = new RecentLines();
  private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();
  private volatile List<String> earlier = List.of();
  private volatile List<String> abruptEnd = List.of();
  private volatile List<String> crashCause = List.of();
  private volatile @Nullable Writer writer;

  /**
   * Lines of this run.
   *
   * @param end the number of lines that the run has logged
   */
  public record Page(List<String> lines, long end) {}

  /** Begins a run's log. {@code crashFile} is the one that the run before would have left. */
  public NodeLog(InstantSource wall, String version, CrashFile crashFile) {
    this.wall = wall;
    this.started = wall.instant();
    this.crashFile = crashFile;
    recent.add(LogLine.of(started, "INFO", SOURCE, "the node starts, with release " + version));
  }

  /** Distinguishes this run from others. */
  public long run() {
    return started.getEpochSecond() * 1_000_000_000 + started.getNano();
  }

  /** Adds the lines of one event, which {@link LogLine} has made. */
  public void add(List<String> lines) {
    synchronized (recent) {
      lines.forEach(recent::add);
    }
    subscriptions.forEach(Subscription::wake);
  }

  /** Notes why the node does not start. The command line tells its user. */
  public void addFailedStart(Exception cause) {
    add(List.of(note("ERROR", "the node cannot start: " + LogLine.mark(cause.toString()))));
  }

  /** The last lines from before this run. */
  public List<String> earlier() {
    return earlier;
  }

  /** The last of the {@link #earlier} lines, which say why that run ended; none after a stop. */
  public List<String> abruptEnd() {
    return abruptEnd;
  }

  /** The signal and the frame at which the JVM of the run before crashed; none if it did not. */
  public List<String> crashCause() {
    return crashCause;
  }

  /** Returns the lines after the first {@code count}. A note stands for those that are gone. */
  public Page after(long count) {
    synchronized (recent) {
      List<String> lines = new ArrayList<>(recent.from(count));
      long missed = recent.added() - count - lines.size();
      if (missed > 0) {
        lines.add(0, note("WARN", missed + " lines are left out here"));
      }
      return new Page(lines, recent.added());
    }
  }

  /** Runs a task after lines were added. One run may stand for many lines. */
  public Subscription subscribe(Executor threads, Runnable task) {
    Subscription subscription = new Subscription(threads, task);
    subscriptions.add(subscription);
    return subscription;
  }

  /** Reads the end of the earlier runs from the files, and appends this run to them from now on. */
  public void keepIn(LogFiles files, Executor threads) {
    List<String> lines = new ArrayList<>();
    List<String> ending = List.of();
    try {
      lines.addAll(files.readEnd());
      if (!lines.isEmpty() && !lines.get(lines.size() - 1).endsWith(SOURCE + ": " + STOPPED)) {
        crashCause = crashFile.causeSince(files.writtenMillis());
        ending = describeAbruptEnd(crashCause);
      }
    } catch (IOException e) {
      lines.add(note("WARN", "the earlier log is unreadable: " + LogLine.mark(e.toString())));
    }
    lines.addAll(ending);
    earlier = List.copyOf(lines);
    abruptEnd = ending;
    Writer opened = new Writer(files, ending);
    writer = opened;
    var _ = subscribe(threads, opened::write);
    opened.write();
  }

  private List<String> describeAbruptEnd(List<String> cause) {
    String text =
        cause.isEmpty()
            ? "the run before ended abruptly: it was killed, ran out of memory, or lost its power or its disk"
            : "the run before ended in a crash of the JVM; see "
                + LogLine.mark(crashFile.file().toString());
    List<String> lines = new ArrayList<>(List.of(LogLine.of(started, "WARN", SOURCE, text)));
    cause.forEach(line -> lines.add(LogLine.further(line)));
    return lines;
  }

  private String note(String level, String text) {
    return LogLine.of(wall.instant(), level, SOURCE, text);
  }

  /** Writes the remaining lines, and a last one by which the next run knows an orderly stop. */
  @Override
  public void close() {
    Writer open = writer;
    if (open != null) {
      open.finish();
    }
  }

  /** A task that waits for new lines. */
  public final class Subscription {
    private final Executor threads;
    private final Runnable task;
    private final AtomicBoolean queued = new AtomicBoolean();

    private Subscription(Executor threads, Runnable task) {
      this.threads = threads;
      this.task = task;
    }

    private void wake() {
      if (queued.compareAndSet(false, true)) {
        try {
          threads.execute(() -> {
            queued.set(false);
            task.run();
          });
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
          queued.set(false); // The next line tries again.
        }
      }
    }

    public void cancel() {
      subscriptions.remove(this);
    }
  }

  /** Copies new lines to the files. Lines that the disk refuses are tried again with the next. */
  private final class Writer {
    private final LogFiles files;
    private List<String> preface;
    private long written;
    private boolean finished;

    Writer(LogFiles files, List<String> preface) {
      this.files = files;
      this.preface = preface;
    }

    synchronized void write() {
      append(List.of());
    }

    synchronized void finish() {
      append(List.of(note("INFO", STOPPED)));
      finished = true;
    }

    private void append(List<String> last) {
      Page page = after(written);
      List<String> lines = new ArrayList<>(preface);
      lines.addAll(page.lines());
      lines.addAll(last);
      if (finished || lines.isEmpty()) {
        return;
      }
      try {
        files.append(lines);
        preface = List.of();
        written = page.end();
      } catch (IOException e) {
        // The node reports such a disk as a problem. To log it would only cause another write.
      }
    }
  }
}
