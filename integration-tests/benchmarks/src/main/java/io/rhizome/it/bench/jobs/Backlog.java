// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Load;
import io.rhizome.it.bench.faults.ErrorCounts;
import io.rhizome.v1.JobInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * Keeps a site busy by submitting a job whenever less than one job's worth of items remains. A
 * rejected job is resubmitted with the same id.
 */
final class Backlog implements AutoCloseable {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(2);
  private static final Duration END_LIMIT = Duration.ofMinutes(5);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(90);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final JobClient client;
  private final String prefix;
  private final int items;
  private final ErrorCounts errors = new ErrorCounts();
  private final List<String> accepted = new ArrayList<>();
  private final Load load = new Load();

  private Backlog(JobClient client, String prefix, int items) {
    this.client = client;
    this.prefix = prefix;
    this.items = items;
  }

  /**
   * Starts submitting.
   *
   * @param prefix the prefix of the job ids
   * @param items the number of items per job
   */
  static Backlog of(JobClient client, String prefix, int items) {
    Backlog backlog = new Backlog(client, prefix, items);
    backlog.load.add(POLL_INTERVAL, number -> backlog.refill());
    return backlog;
  }

  private boolean refill() throws InterruptedException {
    try {
      if (remainingItems() < items) {
        String id = prefix + "-" + (accepted.size() + 1);
        var _ = client.submit(id, items);
        accepted.add(id);
      }
    } catch (StatusRuntimeException e) {
      errors.add(String.valueOf(e.getMessage()));
      Thread.sleep(PAUSE.toMillis());
    }
    return true;
  }

  private long remainingItems() {
    return client.list(CALL_LIMIT).stream().mapToLong(job -> job.getItems() - job.getDone()).sum();
  }

  /** Stops submitting, waits for all jobs and returns the ids of the accepted ones. */
  List<String> finish() throws InterruptedException {
    load.finish(STOP_LIMIT);
    errors.lines().forEach(line -> System.out.println("  not accepted: " + line));
    Awaitility.await("the end of all jobs")
        .atMost(END_LIMIT)
        .pollInterval(POLL_INTERVAL)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> remainingItems() == 0);
    return List.copyOf(accepted);
  }

  /** Returns the number of item reruns divided by the number of items. */
  double reruns() {
    long reruns =
        client.list(CALL_LIMIT).stream()
            .filter(job -> accepted.contains(job.getId()))
            .mapToLong(JobInfo::getReruns)
            .sum();
    return (double) reruns / Math.max(1, (long) items * accepted.size());
  }

  @Override
  public void close() {
    load.stop();
  }
}
