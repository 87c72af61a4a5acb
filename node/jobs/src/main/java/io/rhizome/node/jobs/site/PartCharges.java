// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.Usage;
import java.util.List;

/** Charges a job for the results of one part while they are fetched. Not thread-safe. */
final class PartCharges {
  private static final double NANOS_PER_SECOND = 1e9;

  private final JobContext context;
  private final OffloadedPart part;
  private final Usage reported;
  private long resultBytes;

  /**
   * Begins the charges of one fetch.
   *
   * @param reported the usage that the remote site has measured for the whole part
   */
  PartCharges(JobContext context, OffloadedPart part, Usage reported) {
    this.context = context;
    this.part = part;
    this.reported = reported;
  }

  void onResult(ItemResult result) {
    resultBytes += result.value().length;
  }

  /** Charges a slice that is about to be finished. */
  void onSlice(List<ItemResult> results) throws JobException {
    if (!context.market().meters(part.job().spec())) {
      return;
    }
    String site = part.to().site();
    Usage runs = runs(site, SliceResults.successful(results).size());
    context
        .billing()
        .add(
            part.store(),
            part.job(),
            site,
            runs.plus(context.billing().ofTransfer(site, resultBytes)));
    resultBytes = 0;
    if (part.left().size() == 1) {
      context.billing().flush(part.store());
    }
  }

  /** A site that has not reported its usage yet is charged the job's mean run time elsewhere. */
  private Usage runs(String site, int items) throws JobException {
    long now = context.clock().millis();
    boolean measured = reported.items() > 0;
    Usage basis = measured ? reported : part.store().bills(List.of(part.job())).get(0).total();
    double share = (double) items / Math.max(1, basis.items());
    long runNanos = Math.round(share * basis.runNanos());
    double cost =
        measured
            ? share * reported.computeCost()
            : context.market().tariff(site).cost(runNanos / NANOS_PER_SECOND, now);
    return Usage.ofRuns(items, runNanos, resultBytes, cost, now);
  }
}
