// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.ArrayList;
import java.util.List;

/** Whether jobs are done once each, whatever befalls the nodes, and what they cost. */
public final class JobsBench extends MeshBenchmark<JobsMesh> {
  /** In the order in which they run; that of the disks leaves nothing to share. */
  private static final List<JobsRow> ROWS =
      List.of(
          new NodeKillRow(),
          new HangRow(),
          new JobRateRow(),
          new DiskRow(),
          new PartitionRow(),
          new SitesRow(),
          new IdleRow());

  private static final double SUBMIT_MILLIS = 50;
  private static final double BACK_SECONDS = 60;

  /** Noise between two starts of the same node. */
  private static final double READY_SECONDS = 0.25;

  /** A benchmark at that scale. */
  public JobsBench(Scale scale) {
    super(scale, ROWS);
  }

  @Override
  public String name() {
    return "jobs";
  }

  @Override
  protected List<String> introduction() {
    List<String> lines = new ArrayList<>();
    if (scale.quick()) {
      lines.add("A quick run: nodes compile with C1 alone, which is fast from the start on; kill,");
      lines.add("hang, rate and disk run one after the other on one mesh, others on their own;");
    } else {
      lines.add("Each row on a mesh of its own;");
    }
    lines.addAll(
        List.of(
            "three nodes of one site unless said otherwise, each a",
            "process that holds a model of the engine timer: 1 ms, "
                + JobsMesh.WORKERS
                + " workers."
                + " Jobs over gRPC; item i",
            "has 1 + i mod 8 values, so that an answer that is another item's shows. Results are read",
            "from the first item to the last. lost: items without a result, or with an error or a",
            "wrong answer; duplicates: results beyond the first of their item; both over all rows",
            "that read results. partition and sites run in network namespaces around a router that",
            "drops packets, the clients in one of their own. Rows:"));
    return lines;
  }

  @Override
  public List<Figure> closing(Findings found) {
    return List.of(
        found.atLeast("results", JobSizes.items(scale), "kill.results").counted(),
        found.none("duplicates", ofAllChecked("duplicates")),
        found.none("lost", ofAllChecked("lost")),
        found.atMost("reruns", 0.01, "kill.reruns"),
        found.atMost("hang_resume_s", 6, "hang.resume_s"),
        found.none("partition_dup", "partition.duplicates"),
        found.atLeast("items_per_s", 1_000, "rate.items_per_s"),
        submit(found, "submit_p99_ms", "half"),
        found.atMost("interactive_ratio", 1.5, "rate.half_interactive_ratio"),
        found.atMost("rss_mb", 120, "idle.rss_mb"));
  }

  @Override
  public List<Figure> further(Findings found) {
    return List.of(
        found.atMost("hang_back_s", BACK_SECONDS, "hang.back_s"),
        found.atLeast("majority_done", 1, "partition.majority_done"),
        found.reported("majority_gap_s", "partition.majority_gap_s"),
        found.none("minority_in_flight", "partition.minority_in_flight"),
        found.none("minority_accepted", "partition.minority_accepted"),
        found.atMost("partition_back_s", BACK_SECONDS, "partition.back_s"),
        found.atLeast("sites_worked", 1, "sites.worked"),
        found.atLeast("sites_handed", 1, "sites.handed"),
        found.reported("sites_gap_s", "sites.gap_s"),
        found.atLeast("full_reasoned", 1, "disk.full_reasoned"),
        found.none("full_accepted_last", "disk.full_accepted_last"),
        found.atMost("full_recover_s", BACK_SECONDS, "disk.full_recover_s"),
        found.atLeast("read_only_reasoned", 1, "disk.read_only_reasoned"),
        found.none("read_only_accepted_last", "disk.read_only_accepted_last"),
        found.atMost("read_only_recover_s", BACK_SECONDS, "disk.read_only_recover_s"),
        submit(found, "submit_required_p99_ms", "required"),
        found.atMost("interactive_required_ratio", 1.5, "rate.required_interactive_ratio"),
        found.reported("forced_p99_ms", "rate.half_forced_p99_ms"),
        found.reported("half_items_per_s", "rate.half_items_per_s"),
        found.reported("interactive_idle_p99_ms", "rate.idle_p99_ms"),
        found.atMost("ready_delay_s", READY_SECONDS, "idle.ready_delay_s"),
        found.atMost("store_s", 5, "idle.store_s"));
  }

  /** A submission may take as long as the disk's own forced write on top of its bar. */
  private static Figure submit(Findings found, String figure, String rate) {
    double forced = found.value("rate." + rate + "_forced_p99_ms");
    return found.atMost(figure, SUBMIT_MILLIS + forced, "rate." + rate + "_submit_p99_ms");
  }

  /** Names a reading in each of the rows that check all results. */
  private static String[] ofAllChecked(String reading) {
    return List.of("kill", "hang", "partition", "sites", "disk").stream()
        .map(row -> row + "." + reading)
        .toArray(String[]::new);
  }
}
