// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Measures errors and delays at clients while holders fail or are overloaded. */
public final class FaultsBench extends MeshBenchmark<MeshRow.Mesh> {
  /** The rows, grouped by environment. Those that mostly wait run last, at the same time. */
  private static final List<MeshRow<?>> ROWS =
      List.of(
          new ColdRow(),
          new OutageRow(Fault.KILL),
          new OutageRow(Fault.HANG),
          new OutageRow(Fault.SLOW),
          new RollRow(),
          new CrowdRow(),
          new CancelRow(),
          new OutageRow(Fault.SILENT),
          new OutageRow(Fault.ONE_WAY),
          new OutageRow(Fault.RELAY),
          new FlapRow(),
          new LossyRow(),
          new SoakRow(),
          new QuietRow("quiet_hang", Fault.HANG, false),
          new QuietRow("quiet_cut", Fault.RELAY, false),
          new QuietRow("new_hang", Fault.HANG, true),
          new QuietRow("new_cut", Fault.RELAY, true),
          new SwitchRow(),
          new FirewallRow(),
          new LossyTcpRow(),
          new OverloadRow(),
          new SurgeRow());

  /** The rows that allow no client errors and no long waits. */
  private static final String[] OUTAGES = {
    "kill", "hang", "silent", "slow", "one_way", "relay", "roll"
  };

  /** The rows of single requests. Their client enforces the deadline. */
  private static final String[] QUIET = {"quiet_hang", "quiet_cut", "new_hang", "new_cut"};

  /** Creates the benchmark for a full or quick run. */
  public FaultsBench(Scale scale) {
    super(scale, ROWS);
  }

  @Override
  public String name() {
    return "faults";
  }

  @Override
  protected List<String> introduction() {
    return """
    Three nodes run as processes. node-1 is the entry and holds no model. node-2 and node-3
    hold a timer model (10 ms, 4 workers each, unless stated otherwise). Eight closed-loop
    gRPC clients send 4-byte tensors to the entry. They propagate a 2 s deadline but do not
    enforce it, and never retry. After an error, a client waits 10 ms, or for the retry hint
    of a rejection, and sends its next request.
    endless: requests that end more than 100 ms after their deadline.
    failed: errors of any kind, in all rows without a rule of their own.
    gap: the longest time between consecutive responses across all clients, from just before
    the fault until both holders respond again; maximum of all rounds.
    slowest: the highest latency of the requests in flight during that time.
    The rows that break links run in network namespaces,
    connected by a router that drops packets. Each new mesh first serves these clients for 5 s.
    The two quiet rows and lossy_tcp run at the same time, on meshes of their own. Rows:
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.none("failed", failures()),
        findings.atMost("gap_kill_ms", 250, "kill.gap_ms"),
        findings.atMost("gap_hang_ms", 500, "hang.gap_ms"),
        findings.atMost("gap_silent_ms", 500, "silent.gap_ms"),
        findings.atMost("gap_slow_ms", 500, "slow.gap_ms"),
        findings.atMost("gap_relay_ms", 500, "relay.gap_ms"),
        findings.atMost("gap_roll_ms", 250, "roll.gap_ms"),
        findings.reported("lossy_share", "lossy.share"),
        findings.none(
            "ejected_healthy", "crowd.ejections", "overload.ejections", "surge.ejections"),
        findings.none("endless", endless()),
        findings.atMost("slowest_ms", 1_000, each("slowest_ms", OUTAGES).toArray(String[]::new)),
        findings.none("leaked", "cancel.leaked"),
        findings.reported("goodput", "overload.goodput"),
        findings.reported("p99_ratio", "overload.p99_ratio"),
        findings.none("quiet_failed", each("failed", QUIET).toArray(String[]::new)),
        findings.none("flap_failed", "flap.failed", "flap.rejected"),
        findings.none("switch_failed", "switch.failed", "switch.rejected"),
        findings.reported("cold_share", "cold.share"),
        findings.atMost("firewall_s", 15, "firewall.gap_s"),
        findings.reported("lossy_tcp_ratio", "lossy_tcp.ratio"),
        findings.reported("surge_goodput", "surge.goodput"),
        findings.atMost("recover_s", 5, "surge.recover_s"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.atMost("ready_ratio", 1.1, "cold.ready_ratio"),
        findings.reported("cold_capacity", "cold.capacity"),
        findings.atMost("gap_one_way_ms", 500, "one_way.gap_ms"),
        findings.atMost("flap_slowest_ms", 1_000, "flap.slowest_ms"),
        findings.atMost("switch_back_s", 30, "switch.back_s"),
        findings.atLeast("quiet_hang_hit", 1, "quiet_hang.hit"),
        findings.atLeast("quiet_cut_hit", 1, "quiet_cut.hit"),
        findings.atMost(
            "quiet_slowest_ms", 2_000, each("slowest_ms", QUIET).toArray(String[]::new)),
        findings.reported("lossy_p99_ratio", "lossy.p99_ratio"),
        findings.none("surge_dropped", "surge.dropped"),
        findings.reported("reject_p99_ms", "overload.reject_p99_ms"),
        findings.reported("reject_max_ms", "overload.reject_max_ms"),
        findings.reported("interactive_p99_ms", "overload.interactive_p99_ms"),
        findings.reported("interactive_shed", "overload.interactive_shed"),
        findings.reported("batch_p99_ms", "overload.batch_p99_ms"),
        findings.reported("batch_shed", "overload.batch_shed"),
        findings.reported("overload_idle_share", "overload.idle_share"),
        findings.reported("overload_stolen_share", "overload.stolen_share"),
        findings.reported("overload_cold_ejections", "overload.cold_ejections"),
        findings.reported("crowd_cold_failed", "crowd.cold_failed"),
        findings.reported("crowd_cold_ejections", "crowd.cold_ejections"),
        findings.reported("soak_requests", "soak.requests"),
        findings.reported("soak_failed", "soak.failed"),
        findings.reported("cancelled", "cancel.cancelled"));
  }

  /** Returns the readings that count as failures. Rejections under overload do not count. */
  private static String[] failures() {
    return Stream.of(
            each("failed", OUTAGES),
            each("rejected", OUTAGES),
            Stream.of("lossy.failed", "lossy.rejected", "crowd.failed", "surge.failed"))
        .flatMap(readings -> readings)
        .toArray(String[]::new);
  }

  private static String[] endless() {
    return ROWS.stream()
        .map(MeshRow::name)
        .filter(row ->
            !List.of("cancel", "lossy_tcp", "surge", "cold").contains(row)
                && !List.of(QUIET).contains(row))
        .map(row -> row + ".endless")
        .toArray(String[]::new);
  }

  private static Stream<String> each(String reading, String... rows) {
    return Arrays.stream(rows).map(row -> row + "." + reading);
  }
}
