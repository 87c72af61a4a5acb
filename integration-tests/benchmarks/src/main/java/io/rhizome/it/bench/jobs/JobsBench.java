// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.util.List;

/** Checks that each item gets exactly one result despite faults, and measures the cost of jobs. */
public final class JobsBench extends MeshBenchmark<JobsMesh> {
  /** The rows in execution order. */
  private static final List<JobsRow> ROWS =
      List.of(
          new NodeKillRow(),
          new HangRow(),
          new JobRateRow(),
          new JobLatencyRow(),
          new DiskRow(),
          new PartitionRow(),
          new SitesRow(),
          new IdleRow());

  private static final double BACK_SECONDS = 60;

  /** The tolerance for noise between two starts of the same node, as a share of one start. */
  private static final double READY_SHARE = 0.2;

  /** Creates the benchmark for a full or quick run. */
  public JobsBench(Scale scale) {
    super(scale, ROWS);
  }

  @Override
  public String name() {
    return "jobs";
  }

  @Override
  protected List<String> introduction() {
    return """
    Each row has its own mesh, but rate and latency share one.
    Unless stated otherwise, three node processes form one site. Each holds a timer model (1
    ms, %d workers). Jobs are submitted over gRPC. Item i has 1 + i mod 8 values, which
    exposes misassigned results. Results are read from the first item to the last.
    lost: items whose result is missing, an error or wrong.
    duplicates: results after the first for an item.
    Both are summed over all rows that read results. partition and sites run in network
    namespaces, connected by a router that drops packets. The clients use a separate
    namespace. Rows:
    """
        .formatted(JobsMesh.WORKERS)
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.atLeast("results", JobSizes.LARGE, "kill.results").counted(),
        findings.none("duplicates", ofAllChecked("duplicates")),
        findings.none("lost", ofAllChecked("lost")),
        findings.atMost("reruns", 0.01, "kill.reruns"),
        findings.atMost("hang_resume_s", 6, "hang.resume_s"),
        findings.none("partition_dup", "partition.duplicates"),
        findings.reported("items_per_s", "rate.items_per_s"),
        findings.reported("submit_p99_ms", "latency.half_submit_p99_ms"),
        findings.reported("interactive_ratio", "latency.half_interactive_ratio"),
        findings.atMost("rss_mb", 120, "idle.rss_mb"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("hang_back_s", BACK_SECONDS, "hang.back_s"),
        findings.atLeast("majority_done", 1, "partition.majority_done"),
        findings.reported("majority_gap_s", "partition.majority_gap_s"),
        findings.none("minority_in_flight", "partition.minority_in_flight"),
        findings.none("minority_accepted", "partition.minority_accepted"),
        findings.atMost("partition_back_s", BACK_SECONDS, "partition.back_s"),
        findings.atLeast("sites_worked", 1, "sites.worked"),
        findings.atLeast("sites_handed", 1, "sites.handed"),
        findings.reported("sites_gap_s", "sites.gap_s"),
        findings.atLeast("full_reasoned", 1, "disk.full_reasoned"),
        findings.none("full_accepted_last", "disk.full_accepted_last"),
        findings.atMost("full_recover_s", BACK_SECONDS, "disk.full_recover_s"),
        findings.atLeast("read_only_reasoned", 1, "disk.read_only_reasoned"),
        findings.none("read_only_accepted_last", "disk.read_only_accepted_last"),
        findings.atMost("read_only_recover_s", BACK_SECONDS, "disk.read_only_recover_s"),
        findings.reported("submit_required_p99_ms", "latency.required_submit_p99_ms"),
        findings.reported("interactive_required_ratio", "latency.required_interactive_ratio"),
        findings.reported("forced_p99_ms", "latency.half_forced_p99_ms"),
        findings.reported("half_items_per_s", "latency.half_items_per_s"),
        findings.reported("interactive_idle_p99_ms", "latency.idle_p99_ms"),
        readyDelay(findings),
        findings.reported("store_s", "idle.store_s"));
  }

  /** Returns the time that jobs add to a start. Its threshold is relative to a start without. */
  private static Figure readyDelay(Findings findings) {
    double without = findings.value("idle.ready_without_s");
    double threshold = Double.isNaN(without) ? 0 : READY_SHARE * without;
    return findings.atMost("ready_delay_s", threshold, "idle.ready_delay_s");
  }

  /** Names a reading in each of the rows that check all results. */
  private static String[] ofAllChecked(String reading) {
    return List.of("kill", "hang", "partition", "sites", "disk").stream()
        .map(row -> row + "." + reading)
        .toArray(String[]::new);
  }
}
