// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.rhizome.client.calls.UploadProgress;
import io.rhizome.node.base.text.TransferPace;
import java.io.PrintWriter;
import java.util.function.LongSupplier;

/**
 * Shows the progress, rate and time left of one node's transfer on standard error. A single node on
 * a terminal gets a bar. Otherwise a line appears every few seconds. Not thread-safe.
 */
public final class TransferDisplay implements UploadProgress {
  private static final long LINE_NANOS = 3_000_000_000L;

  private final PrintWriter err;
  private final ProgressBar bar;
  private final String prefix;
  private final LongSupplier clock;
  private final TransferPace pace = new TransferPace();
  private long printedAt;

  TransferDisplay(PrintWriter err, ProgressBar bar, String prefix, LongSupplier clock) {
    this.err = err;
    this.bar = bar;
    this.prefix = prefix;
    this.clock = clock;
    this.printedAt = clock.getAsLong();
  }

  /**
   * Begins a display.
   *
   * @param prefix names the node if several share the output; else empty
   */
  public static TransferDisplay on(PrintWriter err, String prefix) {
    ProgressBar bar = prefix.isEmpty() ? ProgressBar.on(err) : new ProgressBar(err, false);
    return new TransferDisplay(err, bar, prefix, System::nanoTime);
  }

  @Override
  public void sent(long sentBytes, long totalBytes) {
    show(sentBytes, totalBytes, sentBytes, "");
  }

  /**
   * Shows progress, followed by a short suffix.
   *
   * @param movedBytes those of the done bytes that came over the network
   */
  public void show(long doneBytes, long totalBytes, long movedBytes, String suffix) {
    long now = clock.getAsLong();
    pace.record(now, movedBytes);
    String text = TransferPace.describe(doneBytes, totalBytes, pace.bytesPerSecond(now)) + suffix;
    if (bar.isVisible()) {
      // The blanks cover the end of a longer text.
      bar.draw(doneBytes, totalBytes, "%-56s".formatted(text));
    } else if (now - printedAt >= LINE_NANOS && doneBytes < totalBytes) {
      printedAt = now;
      err.println(prefix + text);
      err.flush();
    }
  }
}
