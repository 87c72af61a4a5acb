// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanBed;
import io.rhizome.v1.JobInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Cuts the link between two sites while both run jobs. */
final class SitesRow implements JobsRow {
  private static final List<String> SITES = List.of("east", "west");

  /** Sites are assigned to nodes round-robin. */
  private static final List<Integer> EAST = List.of(1, 3);

  private static final List<Integer> WEST = List.of(2, 4);

  private static final Duration LENGTH = Duration.ofSeconds(40);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(10);

  @Override
  public String name() {
    return "sites";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Two sites of two nodes each run consecutive jobs of %,d items. The link between the sites
    is cut for %d s.
    worked: items that the slower site finishes during the cut, excluding the first %d s.
    handed: items that one site ran for the other.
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
    return JobsMesh.onLinks(checkout, EAST.size() + WEST.size(), SITES);
  }

  @Override
  public Readings run(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    mesh.start();
    int items = JobSizes.LARGE;
    JobClient east = mesh.client(EAST.get(0));
    JobClient west = mesh.client(WEST.get(0));
    try (ProgressPoller eastPoller = ProgressPoller.at(east);
        ProgressPoller westPoller = ProgressPoller.at(west);
        Backlog eastBacklog = Backlog.of(east, "east", items);
        Backlog westBacklog = Backlog.of(west, "west", items)) {
      ProgressSamples eastern = eastPoller.progress();
      ProgressSamples western = westPoller.progress();
      mesh.awaitMore(eastern, items / 4);
      mesh.awaitMore(western, items / 4);
      long cut = System.nanoTime();
      for (int one : EAST) {
        for (int other : WEST) {
          mesh.cut(one, other);
        }
      }
      Thread.sleep(LENGTH.toMillis());
      long healed = System.nanoTime();
      mesh.heal();
      List<String> eastJobs = eastBacklog.finish();
      List<String> westJobs = westBacklog.finish();
      long noticed = cut + JobSizes.NOTICE.toNanos();
      return mesh.client(EAST.get(1))
          .check(eastJobs, items)
          .plus(mesh.client(WEST.get(1)).check(westJobs, items))
          .readings()
          .with("jobs", eastJobs.size() + westJobs.size())
          .with("handed", offloadedItems(east) + offloadedItems(west))
          .with("reruns", Math.max(eastBacklog.reruns(), westBacklog.reruns()))
          .with(
              "worked",
              Math.min(eastern.between(noticed, healed), western.between(noticed, healed)))
          .with(
              "gap_s",
              Math.max(
                  eastern.longestGapSeconds(cut, healed), western.longestGapSeconds(cut, healed)));
    }
  }

  private static double offloadedItems(JobClient site) {
    return site.list(CALL_LIMIT).stream()
        .filter(job -> !job.getFromSite().isEmpty())
        .mapToLong(JobInfo::getDone)
        .sum();
  }
}
