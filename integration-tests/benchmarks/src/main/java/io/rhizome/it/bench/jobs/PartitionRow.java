// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Partitions one of three nodes from the majority during a job. */
final class PartitionRow implements JobsRow {
  private static final int MINORITY = 1;
  private static final int MAJORITY = 2;
  private static final long POLL_MILLIS = 50;
  private static final Duration LENGTH = Duration.ofSeconds(40);

  @Override
  public String name() {
    return "partition";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Consecutive jobs of %,d items keep the site busy. Node 1 is cut off from nodes 2 and 3 for
    %d s. Starting %d s after the cut, the row measures the majority's progress, node 1's
    requests in flight, and whether node 1 accepts a job. Results are read at node 1 after it
    has caught up.
    """
        .formatted(JobSizes.LARGE, LENGTH.toSeconds(), JobSizes.NOTICE.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() throws IOException, InterruptedException {
    return WanBed.missing();
  }

  @Override
  public JobsMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return JobsMesh.onLinks(checkout, JobSizes.NODES, JobsMesh.ONE_SITE);
  }

  /**
   * The activity of the isolated node, which should be idle.
   *
   * @param inFlight the maximum number of running and queued requests
   * @param accepted the number of jobs accepted
   */
  private record Minority(int inFlight, int accepted) {}

  @Override
  public Readings run(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    mesh.start();
    int items = JobSizes.LARGE;
    JobClient majority = mesh.client(MAJORITY);
    try (ProgressPoller poller = ProgressPoller.at(majority);
        Backlog backlog = Backlog.of(majority, "partition", items)) {
      ProgressSamples progress = poller.progress();
      mesh.awaitMore(progress, items / 4);
      long cut = System.nanoTime();
      for (int other = MAJORITY; other <= JobSizes.NODES; other++) {
        mesh.cut(MINORITY, other);
      }
      Thread.sleep(JobSizes.NOTICE.toMillis());
      long noticed = System.nanoTime();
      Minority minority = observe(mesh, cut + LENGTH.toNanos());
      long healed = System.nanoTime();
      mesh.heal();
      double back = mesh.secondsUntilBack(MINORITY, progress.last());
      List<String> jobs = backlog.finish();
      return mesh.client(MINORITY)
          .check(jobs, items)
          .readings()
          .with("jobs", jobs.size())
          .with("reruns", backlog.reruns())
          .with("majority_done", progress.between(noticed, healed))
          .with("majority_gap_s", progress.longestGapSeconds(cut, healed))
          .with("minority_in_flight", minority.inFlight)
          .with("minority_accepted", minority.accepted)
          .with("back_s", back);
    }
  }

  /** Submits one job to the isolated node, then polls its load until {@code untilNanos}. */
  private static Minority observe(JobsMesh mesh, long untilNanos) throws InterruptedException {
    int accepted = 0;
    try {
      var _ = mesh.client(MINORITY).submit("minority", JobSizes.SMALL);
      accepted++;
    } catch (StatusRuntimeException e) {
      System.out.println("  the minority rejected the job: " + e.getMessage());
    }
    int inFlight = 0;
    do {
      inFlight = Math.max(inFlight, mesh.inFlight(MINORITY));
      Thread.sleep(POLL_MILLIS);
    } while (System.nanoTime() - untilNanos < 0);
    return new Minority(inFlight, accepted);
  }
}
