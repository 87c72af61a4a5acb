// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hops;

import io.rhizome.it.Checkout;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanCable;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** A row on a {@link Line} of real nodes. Rows of one length share it, so the ring comes last. */
record RealRow(String name, int nodes, String description, Trial trial) implements MeshRow<Line> {
  private static final int CLIENTS = 4;
  private static final Duration PAUSE = Duration.ofMillis(10);
  private static final int SLOW_RTT_MILLIS = 600;
  private static final int FAST_IN_A_ROW = 10;
  private static final Duration DETOUR_LIMIT = Duration.ofMinutes(2);

  static final RealRow LINE =
      new RealRow(
          "line",
          6,
          """
          Six nodes, each joined through its neighbour, with no IP route to any other. Four clients send
          1 KB from end to end. ratio: the median time / the sum of the links' round trips, after a
          warm-up whose failures count too. one_link_p50_ms: the median to the neighbour, without a relay.
          """,
          RealRow::crossLine);
  static final RealRow COPIES =
      new RealRow(
          "copies",
          6,
          """
          A Placement brings a model of 20 MB (5 MB in a quick run) from one end to all six nodes.
          copies: all IP bytes of the busiest link, in both directions, / the model's size.
          """,
          RealRow::spreadModel);
  static final RealRow RING =
      new RealRow(
          "ring",
          6,
          """
          The line closes to a ring. Requests cross two links, until the second is silently cut.
          gap_s: the longest time without an answer.
          """,
          RealRow::cutRing);
  static final RealRow DETOUR =
      new RealRow(
          "detour",
          3,
          """
          Three nodes all have links. The one in use slows to 600 ms. detour_s: the time until ten
          requests in a row have each taken less than half of that.
          """,
          RealRow::slowLink);

  /** The measurement of a row. */
  interface Trial {
    Readings run(RealRow row, Line line, Scale scale) throws IOException, InterruptedException;
  }

  @Override
  public List<String> method(Scale scale) {
    return description.lines().toList();
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  public Object kind() {
    return nodes;
  }

  @Override
  public Line createMesh(Checkout checkout) throws IOException, InterruptedException {
    return Line.start(checkout, nodes);
  }

  @Override
  public Readings run(Line line, Scale scale) throws IOException, InterruptedException {
    return trial.run(this, line, scale);
  }

  private WanLoad send(Callable<String> client, int requests) {
    return new WanLoad(Collections.nCopies(CLIENTS, client), PAUSE, requests, this::note);
  }

  private Readings crossLine(Line line, Scale scale) throws IOException, InterruptedException {
    Callable<String> client = line.clientOf(nodes);
    Readings warmUp = send(client, scale.of(600, 200)).finish();
    Readings readings = send(client, scale.of(400, 100)).finish();
    Readings oneLink = send(line.clientOf(2), scale.of(200, 50)).finish();
    return readings
        .with("failed", warmUp.of("failed") + readings.of("failed") + oneLink.of("failed"))
        .with("one_link_p50_ms", oneLink.of("p50_ms"))
        .with("ratio", readings.of("p50_ms") / ((nodes - 1) * HopsBench.LINK_RTT_MILLIS));
  }

  private Readings spreadModel(Line line, Scale scale) throws IOException, InterruptedException {
    WanMesh mesh = line.mesh();
    Path file = mesh.directory().resolve("large.pt");
    PaddedModel.write(
        mesh.checkout().digitsModel(),
        file,
        scale.of(20_000_000, 5_000_000),
        new Random(scale.seed()));
    mesh.pushDigits(1, file, "large");
    mesh.awaitHolders("large", 1);
    long[] before = line.cables().stream().mapToLong(WanCable::bytes).toArray();
    long beganNanos = System.nanoTime();
    mesh.node(1)
        .tryToApply(
            "{kind: Placement, name: large, spec: {model: large, replicas: {min: %d}}}"
                .formatted(nodes))
        .orThrow();
    ThreeSites.require("a copy on each node", () -> line.countHolders("large") == nodes);
    double size = (double) Files.size(file);
    List<Double> copies =
        IntStream.range(0, before.length)
            .mapToObj(i -> (line.cables().get(i).bytes() - before[i]) / size)
            .toList();
    note("copies on each link: " + copies);
    return new Readings()
        .with("copies", Collections.max(copies))
        .with("spread_s", (System.nanoTime() - beganNanos) / 1e9);
  }

  private Readings cutRing(Line line, Scale scale) throws IOException, InterruptedException {
    line.connect(1, nodes);
    Callable<String> client = line.clientOf(3);
    line.awaitWay(nodes - 1, 2);
    int requests = scale.of(600, 200);
    Readings before = send(client, requests).finish();
    Queue<Long> answers = new ConcurrentLinkedQueue<>();
    Readings after;
    try (WanLoad load =
        send(
            () -> {
              String holder = client.call();
              answers.add(System.nanoTime());
              return holder;
            },
            requests)) {
      ThreeSites.require("the first answer", () -> !answers.isEmpty());
      line.cables().get(1).cut();
      after = load.finish();
    }
    if (after.of("p50_ms") < 4 * HopsBench.LINK_RTT_MILLIS) {
      throw new IllegalStateException("the cut did not move the requests to the way of four links");
    }
    answers.add(System.nanoTime());
    long[] ends = answers.stream().mapToLong(Long::longValue).sorted().toArray();
    return new Readings()
        .with("failed", before.of("failed") + after.of("failed"))
        .with("before_p50_ms", before.of("p50_ms"))
        .with("after_p50_ms", after.of("p50_ms"))
        .with("slowdown", after.of("p50_ms") / before.of("p50_ms"))
        .with(
            "gap_s",
            IntStream.range(1, ends.length)
                .mapToDouble(i -> (ends[i] - ends[i - 1]) / 1e9)
                .max()
                .orElseThrow());
  }

  private Readings slowLink(Line line, Scale scale) throws IOException, InterruptedException {
    WanCable direct = line.connect(1, nodes);
    Callable<String> client = line.clientOf(nodes);
    line.awaitWay(nodes, 1);
    Readings before = send(client, scale.of(400, 100)).finish();
    direct.setLink(WanLink.ofMillis(SLOW_RTT_MILLIS / 2));
    AtomicInteger fast = new AtomicInteger();
    Callable<String> timed =
        () -> {
          long beganNanos = System.nanoTime();
          String holder = client.call();
          long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos);
          fast.updateAndGet(count -> millis < SLOW_RTT_MILLIS / 2 ? count + 1 : 0);
          return holder;
        };
    try (WanLoad load = send(timed, Integer.MAX_VALUE)) {
      double seconds = ThreeSites.secondsUntil(DETOUR_LIMIT, () -> fast.get() >= FAST_IN_A_ROW);
      return new Readings()
          .with("failed", before.of("failed") + load.stop().of("failed"))
          .with("detour_s", seconds);
    }
  }
}
