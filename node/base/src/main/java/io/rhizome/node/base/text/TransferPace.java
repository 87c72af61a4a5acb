// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;

/** Measures the recent rate of a transfer, and puts its progress into words. Not thread-safe. */
public final class TransferPace {
  private static final long SAMPLE_NANOS = 250_000_000L;

  /** Long enough to even out chunks that arrive in bursts. */
  private static final long WINDOW_NANOS = 10_000_000_000L;

  private final Deque<Sample> samples = new ArrayDeque<>();
  private long bytes;

  private record Sample(long nanos, long bytes) {}

  /** Records the bytes that have moved since the transfer began. */
  public void record(long nowNanos, long movedBytes) {
    bytes = movedBytes;
    if (samples.isEmpty() || nowNanos - samples.getLast().nanos() >= SAMPLE_NANOS) {
      samples.addLast(new Sample(nowNanos, movedBytes));
    }
    // One sample from before the window stays, since a thin link reports seldom.
    Sample first = samples.removeFirst();
    while (!samples.isEmpty() && nowNanos - samples.getFirst().nanos() >= WINDOW_NANOS) {
      first = samples.removeFirst();
    }
    samples.addFirst(first);
  }

  /** The recent rate; 0 if it is not known yet. It falls while nothing is recorded. */
  public long bytesPerSecond(long nowNanos) {
    Sample first = samples.peekFirst();
    return first == null || nowNanos - first.nanos() < SAMPLE_NANOS
        ? 0
        : (long) (Math.max(0, bytes - first.bytes()) * 1e9 / (nowNanos - first.nanos()));
  }

  /** Returns text such as {@code 37% of 32.0 MB, 2.4 MB/s, 9 s left}. */
  public static String describe(long doneBytes, long totalBytes, long bytesPerSecond) {
    long percent = totalBytes <= 0 ? 100 : (long) (100.0 * doneBytes / totalBytes);
    String text = percent + "% of " + size(totalBytes);
    if (bytesPerSecond <= 0) {
      return text;
    }
    text += ", " + size(bytesPerSecond) + "/s";
    long seconds = (long) Math.ceil((double) (totalBytes - doneBytes) / bytesPerSecond);
    return seconds <= 0 ? text : text + ", " + time(seconds) + " left";
  }

  private static String size(long bytes) {
    double unit = bytes >= 1e9 ? 1e9 : bytes >= 1e6 ? 1e6 : 1e3;
    String name = bytes >= 1e9 ? "GB" : bytes >= 1e6 ? "MB" : "kB";
    return String.format(Locale.ROOT, "%.1f %s", bytes / unit, name);
  }

  private static String time(long seconds) {
    long minutes = Math.round(seconds / 60.0);
    if (seconds < 120) {
      return seconds + " s";
    }
    return minutes < 120 ? minutes + " min" : Math.round(minutes / 60.0) + " h";
  }
}
