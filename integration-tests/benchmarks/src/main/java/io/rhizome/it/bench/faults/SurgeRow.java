// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.faults.RetryingClients.Call;
import io.rhizome.it.bench.resources.CpuTicks;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Offers three times the holders' capacity and then less than it, from clients that retry. */
final class SurgeRow implements FaultsRow {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final double SURGE_LOAD = 3;
  private static final double USUAL_LOAD = 0.8;

  /** The warm-up's loads, which reach the code for rejections without starving the compilers. */
  private static final List<Double> RAMP = List.of(0.8, 1.2, 1.6, 2.0, 2.5, 3.0);

  private static final int RAMP_STEP_SECONDS = 5;
  private static final int LEAD_IN_SECONDS = 2;
  private static final int BEFORE_SECONDS = 8;
  private static final int AFTER_SECONDS = 12;
  private static final double NORMAL_FACTOR = 1.5;
  private static final double NORMAL_SHARE = 0.95;
  private static final String BODY =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[0]}]}";

  @Override
  public String name() {
    return "surge";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.SLOW;
  }

  private static int surgeSeconds(Scale scale) {
    return (int) scale.seconds(30, 15).toSeconds();
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    The capacity is %.0f requests/s, in runs of %d ms. Poisson arrivals (seed %d) over HTTP/1.1 are
    %.1f of that for a baseline of %d s, %.0f times that for %d s, and %.1f again for %d s.
    A warm-up of %d s with rising load comes first, and its clients finish before the baseline.
    A client states no deadline, leaves after %d s, obeys retry hints, and makes up to %d attempts.
    goodput: answers that clients get during the surge / (capacity x time).
    recover_s: the whole seconds after the surge until, in each further second, %.0f%% of the new
    requests are answered within %.1f times the baseline's p99, retries included.
    dropped: attempts whose connection was refused, or closed without a response.
    """
        .formatted(
            environment().capacity(),
            environment().serviceMillis(),
            scale.seed(),
            USUAL_LOAD,
            BEFORE_SECONDS,
            SURGE_LOAD,
            surgeSeconds(scale),
            USUAL_LOAD,
            AFTER_SECONDS,
            RAMP.size() * RAMP_STEP_SECONDS,
            RetryingClients.TIMEOUT.toSeconds(),
            RetryingClients.ATTEMPTS,
            100 * NORMAL_SHARE,
            NORMAL_FACTOR)
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    int begin = LEAD_IN_SECONDS + BEFORE_SECONDS;
    int end = begin + surgeSeconds(scale);
    Random random = new Random(scale.seed());
    var _ = send(mesh, ramp(random));
    long[] due =
        List.of(
                arrivals(random, USUAL_LOAD, 0, begin),
                arrivals(random, SURGE_LOAD, begin, end),
                arrivals(random, USUAL_LOAD, end, end + AFTER_SECONDS))
            .stream()
            .flatMapToLong(phase -> phase)
            .toArray();
    double ejectionsBefore = mesh.counters().ejections();
    CpuTicks began = CpuTicks.read();
    List<Call> calls = send(mesh, due);
    CpuTicks ended = CpuTicks.read();
    print(calls, begin, end);
    long usualNanos = quantile(sentIn(calls, LEAD_IN_SECONDS, begin), 0.99);
    if (usualNanos > RetryingClients.TIMEOUT.toNanos()) {
      throw new IllegalStateException("the mesh did not carry the load before the surge");
    }
    List<Call> inSurge = sentIn(calls, begin, end);
    return new Readings()
        .with("requests", calls.size())
        .with("goodput", answeredIn(calls, begin, end) / (environment().capacity() * (end - begin)))
        .with("recover_s", recoverSeconds(calls, end, usualNanos))
        .with("dropped", calls.stream().mapToInt(call -> call.dropped).sum())
        .with("failed", calls.stream().mapToInt(call -> call.failed).sum())
        .with("attempts", inSurge.stream().mapToInt(call -> call.attempts).average().orElseThrow())
        .with("usual_p99_ms", usualNanos / 1e6)
        .with("idle_share", ended.idleShareSince(began))
        .with("ejections", mesh.counters().ejections() - ejectionsBefore);
  }

  private static List<Call> send(FaultMesh mesh, long[] dueNanos) throws InterruptedException {
    String path = "/v2/models/" + FaultMesh.MODEL + "/infer";
    try (RetryingClients clients =
        new RetryingClients(mesh.node(FaultMesh.ENTRY).httpPort(), path, BODY)) {
      return clients.run(dueNanos);
    }
  }

  private long[] ramp(Random random) {
    return IntStream.range(0, RAMP.size())
        .mapToObj(
            i -> arrivals(random, RAMP.get(i), i * RAMP_STEP_SECONDS, (i + 1) * RAMP_STEP_SECONDS))
        .flatMapToLong(step -> step)
        .toArray();
  }

  private LongStream arrivals(Random random, double load, int fromSecond, int toSecond) {
    ArrivalSchedule schedule =
        ArrivalSchedule.poisson(
            random, (toSecond - fromSecond) * SECOND, load * environment().capacity());
    return IntStream.range(0, schedule.count())
        .mapToLong(i -> fromSecond * SECOND + schedule.nanos(i));
  }

  /** Returns all the time after the surge if its last second is still not normal. */
  private static int recoverSeconds(List<Call> calls, int end, long usualNanos) {
    int seconds = AFTER_SECONDS;
    while (seconds > 0
        && quantile(sentIn(calls, end + seconds - 1, end + seconds), NORMAL_SHARE)
            <= (long) (NORMAL_FACTOR * (double) usualNanos)) {
      seconds--;
    }
    return seconds;
  }

  private static List<Call> sentIn(List<Call> calls, int fromSecond, int toSecond) {
    return calls.stream().filter(call -> isIn(call.sentNanos, fromSecond, toSecond)).toList();
  }

  private static long answeredIn(List<Call> calls, int fromSecond, int toSecond) {
    return calls.stream().filter(call -> isIn(call.answeredNanos, fromSecond, toSecond)).count();
  }

  private static boolean isIn(long nanos, int fromSecond, int toSecond) {
    return nanos >= fromSecond * SECOND && nanos < toSecond * SECOND;
  }

  /** A request without an answer counts as endless. */
  private static long quantile(List<Call> calls, double share) {
    long[] latencies = calls.stream().mapToLong(Call::latencyNanos).sorted().toArray();
    return latencies[(int) (share * latencies.length)];
  }

  /** Prints the seconds around the start and the end of the surge. */
  private static void print(List<Call> calls, int begin, int end) {
    ReportTable table = new ReportTable("second", "new requests", "answers", "p50 ms", "p95 ms");
    IntStream.concat(IntStream.range(begin - 1, begin + 6), IntStream.range(end - 1, end + 8))
        .forEach(second -> {
          List<Call> sent = sentIn(calls, second, second + 1);
          table.row(
              second - begin,
              sent.size(),
              answeredIn(calls, second, second + 1),
              millis(quantile(sent, 0.5)),
              millis(quantile(sent, NORMAL_SHARE)));
        });
    System.out.print(table);
  }

  private static String millis(long nanos) {
    return nanos > Long.MAX_VALUE / 2
        ? "none"
        : Long.toString(TimeUnit.NANOSECONDS.toMillis(nanos));
  }
}
