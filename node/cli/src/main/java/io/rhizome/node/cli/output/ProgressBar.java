// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.rhizome.client.calls.UploadProgress;
import io.rhizome.text.Printable;
import io.rhizome.text.ProgressLine;
import java.io.PrintWriter;

/** A progress bar on standard error. Prints nothing unless that is a terminal. */
public final class ProgressBar implements UploadProgress {
  private final PrintWriter err;
  private final boolean terminal;

  public ProgressBar(PrintWriter err, boolean terminal) {
    this.err = err;
    this.terminal = terminal;
  }

  /** A bar on this process's standard error; the launcher knows whether that is a terminal. */
  public static ProgressBar on(PrintWriter err) {
    return new ProgressBar(err, Boolean.getBoolean("rhizome.terminal"));
  }

  public boolean isVisible() {
    return terminal;
  }

  @Override
  public void sent(long sentBytes, long totalBytes) {
    show(sentBytes, totalBytes, "");
  }

  /** Shows progress in bytes, followed by a short suffix. */
  public void show(long done, long total, String suffix) {
    draw(done, total, "%d of %d KiB%-16s".formatted(done >> 10, total >> 10, suffix));
  }

  /** Shows progress in items, followed by a short suffix. */
  public void showCount(long done, long total, String suffix) {
    draw(done, total, "%d of %d%-24s".formatted(done, total, suffix));
  }

  void draw(long done, long total, String text) {
    if (!terminal || total <= 0) {
      return;
    }
    // A TerminalWriter would escape the carriage return in an argument of printf.
    err.print(ProgressLine.of(done, total, Printable.escape(text)));
    if (done >= total) {
      err.println();
    }
    err.flush();
  }
}
