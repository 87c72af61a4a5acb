// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.upgrade;

import com.google.common.collect.Lists;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Looks up in the history of requests what failed before a switch. Release 0.5 does not note that
 * in its {@link SwitchRecord}. Does not block.
 */
record EarlierFailures(
    Function<ReportQuery, CompletableFuture<ReportAnswer>> history,
    String site,
    long switchMillis) {
  /** An upgrade may run at night, hours after the last request. */
  private static final long SPAN_MILLIS = TimeUnit.DAYS.toMillis(1);

  /**
   * Completes with whether the last requests for a model failed too often. A request counts at the
   * site where it entered, so the whole mesh is asked if this site had none.
   *
   * @param model empty for the internal errors of all requests
   */
  CompletableFuture<Boolean> include(String model) {
    ReportQuery ofMesh =
        ReportQuery.newBuilder()
            .setFromMillis(switchMillis - SPAN_MILLIS)
            .setToMillis(switchMillis)
            .setModel(model)
            .build();
    return countLast(ofMesh.toBuilder().setSite(site).setStepMinutes(1).build())
        .thenCompose(
            here ->
                here.succeeded() + here.failed() > 0
                    ? CompletableFuture.completedFuture(here)
                    : countLast(ofMesh))
        .handle((count, error) -> error == null && count.isFailing());
  }

  private CompletableFuture<RequestFailures.Count> countLast(ReportQuery query) {
    String reason = query.getModel().isEmpty() ? "internal" : "model_failed";
    return history.apply(query).thenApply(answer -> countLast(answer, reason));
  }

  /** Adds up the newest reports, until they fill a sample. */
  private static RequestFailures.Count countLast(ReportAnswer answer, String reason) {
    long succeeded = 0;
    long failed = 0;
    for (Report report : Lists.reverse(answer.getReportsList())) {
      for (ModelReport model : report.getModelsList()) {
        succeeded += model.getSucceeded();
        failed += model.getFailedOrDefault(reason, 0);
      }
      if (succeeded + failed >= RequestFailures.SAMPLE_REQUESTS) {
        break;
      }
    }
    return new RequestFailures.Count(succeeded, failed);
  }
}
