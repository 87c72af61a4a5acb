// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.block.Row;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.v1.JobEstimate;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobSite;
import io.rhizome.v1.ListJobsResponse;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Converts jobs and their results to API messages. */
public final class JobMessages {
  /** The request prefix searched for the id, which follows the model's name and version. */
  private static final int ID_WITHIN_BYTES = 4 << 10;

  /** The words by which an error names the first row of a request, as in "row 0, column 'age'". */
  private static final Pattern FIRST_ROW = Pattern.compile("(?<=^|: )(row|text|image) 0\\b");

  private JobMessages() {}

  public static JobInfo info(JobStatus status) {
    Job job = status.job();
    JobPlacement placement = job.spec().placement();
    Usage used = status.bill().total();
    boolean done = status.state() == JobStatus.State.DONE;
    long endMillis = done ? used.endMillis() : status.forecast().rest().endMillis();
    long finishByMillis = placement.finishBy().map(Instant::toEpochMilli).orElse(0L);
    return JobInfo.newBuilder()
        .setId(job.id().name())
        .setTenant(job.spec().tenant())
        .setModel(job.spec().model())
        .setVersion(job.spec().version())
        .setPriority(job.spec().priority())
        .setState(status.state().name())
        .setOutcome(outcome(status))
        .setItems(job.items())
        .setDone(status.done())
        .setFailed(status.failed())
        .setRunning(status.running())
        .setSubmittedMillis(job.submittedMillis())
        .setExpiresMillis(status.expiresMillis())
        .addAllWaiting(status.waiting())
        .setReruns(status.reruns())
        .setObjective(placement.objective().word())
        .setWindow(placement.window().map(DailyWindow::toString).orElse(""))
        .setOnMains(placement.mains())
        .setFromSite(job.spec().source().site())
        .setFinishByMillis(finishByMillis)
        .addAllSites(sites(status))
        .setCost(used.cost())
        .setEstimatedCost(used.cost() + status.forecast().rest().cost())
        .setEndMillis(endMillis)
        .setLate(done ? finishByMillis > 0 && endMillis > finishByMillis : status.forecast().late())
        .build();
  }

  private static String outcome(JobStatus status) {
    if (status.state() == JobStatus.State.DONE && status.failed() > 0) {
      return status.failed() == status.job().items() ? "failed" : "done with failures";
    }
    return status.state().name().toLowerCase(Locale.ROOT);
  }

  /** Joins the choice and the bill, site by site. */
  private static List<JobSite> sites(JobStatus status) {
    Map<String, JobSite.Builder> sites = new LinkedHashMap<>();
    for (JobForecast.Choice choice : status.forecast().sites()) {
      sites.put(
          choice.site(),
          JobSite.newBuilder()
              .setSite(choice.site())
              .setExcluded(choice.excluded())
              .setNeedsModel(choice.needsModel())
              .setAlone(estimate(choice.alone()))
              .setPlanned(estimate(choice.planned())));
    }
    status
        .bill()
        .sites()
        .forEach((site, used) ->
            sites
                .computeIfAbsent(site, JobSite.newBuilder()::setSite)
                .setItems(used.items())
                .setRunSeconds(used.runSeconds())
                .setMovedBytes(used.movedBytes() + used.modelBytes())
                .setComputeCost(used.computeCost())
                .setTransferCost(used.transferCost()));
    return sites.values().stream().map(JobSite.Builder::build).toList();
  }

  private static JobEstimate estimate(JobForecast.Estimate of) {
    return JobEstimate.newBuilder()
        .setItems(of.items())
        .setCost(of.cost())
        .setStartMillis(of.startMillis())
        .setEndMillis(of.endMillis())
        .build();
  }

  public static ListJobsResponse list(List<JobStatus> jobs) {
    ListJobsResponse.Builder list = ListJobsResponse.newBuilder();
    jobs.forEach(status -> list.addJobs(info(status)));
    return list.build();
  }

  /** Converts a page, with one message for each run of answers that have common fields. */
  static List<JobResult> blocks(ResultPages pages, List<ItemResult> page) {
    List<JobResult> messages = new ArrayList<>();
    for (int next = 0; next < page.size(); ) {
      ItemResult first = page.get(next++);
      JobResult.Builder message = result(pages, first).toBuilder();
      if (!first.failed() && next < page.size()) {
        byte[] common = rowOf(first).common().toByteArray();
        for (; next < page.size() && follows(page.get(next), page.get(next - 1), common); next++) {
          byte[] answer = page.get(next).value();
          message.addFollowing(
              UnsafeByteOperations.unsafeWrap(
                  answer, common.length, answer.length - common.length));
        }
      }
      messages.add(message.build());
    }
    return messages;
  }

  private static boolean follows(ItemResult later, ItemResult earlier, byte[] common) {
    return !later.failed()
        && later.item() == earlier.item() + 1
        && later.value().length >= common.length
        && Arrays.equals(later.value(), 0, common.length, common, 0, common.length);
  }

  private static Row rowOf(ItemResult answer) {
    try {
      return Row.ofResponse(answer.value());
    } catch (IOException e) {
      throw malformed(answer, e);
    }
  }

  private static IllegalStateException malformed(ItemResult result, IOException cause) {
    return new IllegalStateException(
        "the result of item " + result.item() + " is malformed", cause);
  }

  /** Converts an item's result. The id of a failed item is read from {@code pages}. */
  public static JobResult result(ResultPages pages, ItemResult result) {
    JobResult.Builder message = JobResult.newBuilder().setItem(result.item());
    if (result.failed()) {
      byte[] start = pages.itemStart(result, ID_WITHIN_BYTES);
      return message
          .setError(errorOf(result, start))
          .setId(RequestHead.idIn(start))
          .setBatch(BatchLine.isStartOf(start))
          .build();
    }
    try {
      return message.setAnswer(RawMessages.inferResponse(result.value())).build();
    } catch (IOException e) {
      throw malformed(result, e);
    }
  }

  /**
   * An item fails in a request of its own, so the stored error of each row of a table names row 0.
   * The number is set when results are read, because another site numbers its part from 0.
   */
  private static String errorOf(ItemResult failed, byte[] requestStart) {
    // A line of a batch counts as one row, but its errors number the texts of that line.
    return requestStart.length > 0
            && !BatchLine.isStartOf(requestStart)
            && RequestHead.countRows(requestStart) == 1
        ? FIRST_ROW.matcher(failed.error()).replaceFirst("$1 " + failed.item())
        : failed.error();
  }
}
