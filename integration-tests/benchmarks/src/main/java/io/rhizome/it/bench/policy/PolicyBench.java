// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.it.Checkout;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.bench.Benchmark;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Result;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Measures policy write latency and recovery times, and checks that no acknowledged write is lost.
 */
public final class PolicyBench implements Benchmark {
  static final int VOTERS = 3;
  private static final int FOLLOWERS = 1;
  private static final double GAP_MEDIAN_SECONDS = 2.5;
  private static final double GAP_SECONDS = 6;
  private static final double SPREAD_SECONDS = 2;
  private static final double REVOKE_SECONDS = 2;
  private static final long HANG_SECONDS = 15;
  private static final long IDLE_SECONDS = 3;
  private static final int SPREAD_CHANGES = 10;
  private static final int JOINS = 3;

  /** The order of the figures in the closing line. */
  private static final List<String> ORDER =
      List.of(
          "put_p50_ms",
          "put_p50_limit_ms",
          "put_p99_ms",
          "put_p99_limit_ms",
          "acked",
          "lost",
          "gap_p50_s",
          "gap_max_s",
          "hang_gap_s",
          "linearizable",
          "spread_s",
          "join_s",
          "revoke_s");

  private final boolean quick;
  private final long startedNanos = System.nanoTime();
  private final List<Map<String, Object>> rows = new ArrayList<>();
  private final List<Figure> figures = new ArrayList<>();
  private final Map<String, String> skipped = new LinkedHashMap<>();
  private long acknowledged;
  private long lost;

  /** Creates the benchmark for a full or quick run. */
  public PolicyBench(boolean quick) {
    this.quick = quick;
  }

  @Override
  public String name() {
    return "policy";
  }

  @Override
  public List<String> method() {
    return """
    Three voters and one follower run as processes on loopback. Clients send
    signed proposals to any node, and resend them to the next node if there is no response.
    Voters that are down are not replaced.
    Warm-up: rounds of %d writes until the JIT compilers are idle, up to %d rounds.
    put: one writer with one connection to the leader. Before each write, 1 KB is appended
    and forced to a file on the same disk. The limit figures are 4 ms + 3 x the p50 of that
    force, and 10 ms + 3 x its p99. They are guide values for a fast processor, not thresholds.
    The follower starts after put. Nodes started from then on use only the C1 compiler,
    because five warming JVMs share the machine. The nodes of join and revoke use the default
    compilers, and each join waits until those are idle.
    gap: the longest time without an acknowledged write around each kill -9 of the leader,
    with four writers. The node restarts and catches up before the next kill.
    hang_gap: the same, around a SIGSTOP of 15 s.
    Further faults: kill -9 of all nodes; a torn last record in the leader's log while all are
    down; deletion of a voter's policy data.
    linearizable: 12 workers run compare-and-set writes on 16 resources across a kill -9 and a
    SIGSTOP of the leader. Each resource's history is checked.
    Power cuts (with one and with three voters): kill -9 of all nodes or of the
    leader, then removal of all data and directory entries that a preloaded library did not
    see forced by fsync, fdatasync or msync.
    lost: acknowledged writes that are not the record at their version, plus all other
    violations: a duplicate, out-of-order, missing or conflicting version in a voter's
    continuously checked feed; final policy that differs between nodes in any byte, or from
    the replayed records; a repair that the node did not log.
    spread: time from a write to the last of 100 in-process followers; slowest of %d changes.
    join: time from starting `rhizome join TOKEN DIR --up` to the new node's first response,
    for a model on another node, in a mesh of three voters; median of %d.
    revoke: time from a node reporting the committed revocation until all three voters have
    closed the revoked key's connections and refuse new ones.
    """
        .formatted(PutPart.WRITES_PER_WARM_UP, PutPart.MAX_WARM_UPS, SPREAD_CHANGES, JOINS)
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    try (PolicyMesh mesh = PolicyMesh.create(checkout, VOTERS, FOLLOWERS, unchanged -> {})) {
      put(mesh);
      mesh.useQuickJit();
      mesh.startFollowers();
      idle(mesh);
      kill(mesh);
      hang(mesh);
      restarts(mesh);
      compareAndSet(mesh);
      count(mesh);
    }
    power(checkout, 1);
    power(checkout, VOTERS);
    spread();
    join(checkout);
    figures.add(Figure.counted("acked", acknowledged));
    figures.add(Figure.none("lost", (double) lost));
    figures.sort(Comparator.comparingInt(figure -> ORDER.indexOf(figure.name())));
    return new Result(name(), method(), quick, 0, figures, List.of(), rows, skipped);
  }

  private void put(PolicyMesh mesh) throws IOException, InterruptedException {
    printHeading("put");
    PutPart.Measurements found = PutPart.run(mesh, mesh.node(1).directory(), quick ? 1_500 : 3_000);
    figures.add(Figure.reported("put_p50_ms", found.putP50()));
    figures.add(Figure.reported("put_p50_limit_ms", found.limitP50()));
    figures.add(Figure.reported("put_p99_ms", found.putP99()));
    figures.add(Figure.reported("put_p99_limit_ms", found.limitP99()));
    row(
        "put",
        "put_p50_ms",
        found.putP50(),
        "put_p99_ms",
        found.putP99(),
        "force_p50_ms",
        found.forceP50(),
        "force_p99_ms",
        found.forceP99());
    audit(mesh);
  }

  private void idle(PolicyMesh mesh) throws InterruptedException {
    printHeading("idle");
    long before = mesh.feeds().stream().mapToLong(FeedChecker::messages).sum();
    TimeUnit.SECONDS.sleep(IDLE_SECONDS);
    long after = mesh.feeds().stream().mapToLong(FeedChecker::messages).sum();
    row("idle", "seconds", IDLE_SECONDS, "feeds", VOTERS, "messages_to_feeds", after - before);
  }

  private void kill(PolicyMesh mesh) throws IOException, InterruptedException {
    printHeading("kill -9 of the leader");
    double[] gaps = LeaderPart.kill(mesh, quick ? 3 : 9);
    figures.add(Figure.required("gap_p50_s", Median.of(gaps), GAP_MEDIAN_SECONDS));
    figures.add(Figure.required("gap_max_s", max(gaps), GAP_SECONDS));
    row("kill", "gaps_s", gaps);
    audit(mesh);
  }

  private void hang(PolicyMesh mesh) throws IOException, InterruptedException {
    printHeading("SIGSTOP of the leader");
    double[] gaps = LeaderPart.hang(mesh, quick ? 1 : 3, HANG_SECONDS);
    figures.add(Figure.required("hang_gap_s", max(gaps), GAP_SECONDS));
    row("hang", "gaps_s", gaps);
    audit(mesh);
  }

  private void restarts(PolicyMesh mesh) throws IOException, InterruptedException {
    printHeading("kill -9 of all");
    row("restart", "written_again_s", RestartPart.restartAll(mesh, quick ? 1 : 2));
    audit(mesh);
    printHeading("torn log tail");
    recordRepair("torn", RestartPart.tornTail(mesh));
    audit(mesh);
    printHeading("wiped disk");
    recordRepair("wiped", RestartPart.wiped(mesh));
    audit(mesh);
  }

  private void recordRepair(String part, boolean logged) {
    row(part, "said_so", logged);
    if (!logged) {
      lost++;
    }
  }

  private void compareAndSet(PolicyMesh mesh) throws IOException, InterruptedException {
    printHeading("compare-and-set");
    CasPart.Measurements found = CasPart.run(mesh, quick ? 3_000 : 15_000);
    figures.add(Figure.requiredTrue("linearizable", found.fault().isEmpty()));
    row(
        "compare-and-set",
        "written",
        found.written(),
        "refused",
        found.refused(),
        "unanswered",
        found.unanswered(),
        "fault",
        found.fault().orElse("none"));
    audit(mesh);
  }

  private void power(Checkout checkout, int voters) throws IOException, InterruptedException {
    printHeading("power cuts, voters: " + voters);
    if (!NativeLibrary.isCompilerAvailable()) {
      skipped.put("power cuts", "there is no C compiler `cc`");
      return;
    }
    PolicyMesh.Preparation attach =
        mesh -> {
          mesh.useQuickJit();
          PowerLoss loss = PowerLoss.prepare(checkout, mesh.directory());
          for (int i = 1; i <= voters; i++) {
            loss.attach(mesh.node(i));
          }
        };
    try (PolicyMesh mesh = PolicyMesh.create(checkout, voters, 0, attach)) {
      int rounds = quick ? 1 : 2;
      PowerPart.run(mesh, rounds);
      row("power", "voters", voters, "rounds", rounds);
      audit(mesh);
      count(mesh);
    }
  }

  private void spread() throws IOException, InterruptedException {
    for (int followers : new int[] {100, 2_000}) {
      printHeading("spread, followers: " + followers);
      try (SpreadPart part = new SpreadPart(followers)) {
        double seconds = part.slowestSeconds(SPREAD_CHANGES);
        row(
            "spread",
            "followers",
            followers,
            "slowest_s",
            seconds,
            "idle_messages",
            part.idleMessages(IDLE_SECONDS));
        if (followers == 100) {
          figures.add(Figure.required("spread_s", seconds, SPREAD_SECONDS));
        }
      }
    }
  }

  private void join(Checkout checkout) throws IOException, InterruptedException {
    printHeading("join and revoke");
    try (JoinPart part = new JoinPart(checkout, JOINS)) {
      double[] joins = part.joinSeconds();
      row("join", "seconds", joins);
      figures.add(Figure.reported("join_s", Median.of(joins)));
      figures.add(Figure.required("revoke_s", part.revokeSeconds(), REVOKE_SECONDS));
    }
  }

  private static double max(double[] values) {
    return Arrays.stream(values).max().orElse(Double.NaN);
  }

  private void printHeading(String part) {
    System.out.printf("%s (after %.0f s):%n", part, (System.nanoTime() - startedNanos) / 1e9);
  }

  private static void audit(PolicyMesh mesh) {
    System.out.println("  " + Audit.of(mesh));
  }

  /** Adds an audit to the totals. Call once per mesh, because audits are cumulative. */
  private void count(PolicyMesh mesh) {
    Audit audit = Audit.of(mesh);
    acknowledged += audit.acknowledged();
    lost += audit.lost() + audit.faults().size();
    long images = mesh.feeds().stream().mapToLong(FeedChecker::images).sum();
    row("audit", "acknowledged", audit.acknowledged(), "lost", audit.lost(), "images", images);
  }

  private void row(String part, Object... values) {
    Map<String, Object> row = new LinkedHashMap<>();
    row.put("part", part);
    for (int i = 0; i < values.length; i += 2) {
      row.put(String.valueOf(values[i]), values[i + 1]);
    }
    rows.add(row);
    row.forEach((name, value) -> {
      if (!name.equals("part")) {
        String shown = value instanceof double[] many ? Arrays.toString(many) : "" + value;
        System.out.println("  " + name + " " + shown);
      }
    });
  }
}
