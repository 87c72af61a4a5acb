// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobDownload;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.util.function.IntSupplier;

/** Passes results on, and shows how far they are among their job's items. */
final class ResultProgress implements JobDownload.Sink {
  private static final int STEPS = 200;

  private final ProgressBar bar;
  private final IntSupplier itemsOfJob;
  private final JobDownload.Sink sink;
  private int items;
  private int nextShown;

  /** Asks for the job's items at its first result, when the store is open. */
  ResultProgress(ProgressBar bar, IntSupplier itemsOfJob, JobDownload.Sink sink) {
    this.bar = bar;
    this.itemsOfJob = itemsOfJob;
    this.sink = sink;
  }

  @Override
  public void accept(JobResult result) throws IOException {
    if (result.getItem() >= nextShown) {
      items = items == 0 ? itemsOfJob.getAsInt() : items;
      nextShown = result.getItem() + items / STEPS;
      bar.showCount(result.getItem(), items, "");
    }
    sink.accept(result);
  }

  /** Ends the bar's line, if it has begun. */
  void finish() {
    bar.showCount(items, items, "");
  }
}
