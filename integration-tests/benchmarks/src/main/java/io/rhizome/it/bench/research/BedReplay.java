// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.wan.WanNode;
import io.rhizome.simulator.routing.RandomStreams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Runs one trace, transfer and outage on the wide-area test bed, and as a scenario. */
final class BedReplay {
  private static final List<String> SITES = List.of("a", "b", "c");
  private static final int SECONDS = 60;
  private static final int WARM_UP_SECONDS = 10;
  private static final int PER_SECOND = 15;
  private static final int REQUEST_BYTES = 10_000;
  private static final int MODEL_BYTES = 20_000_000;
  private static final int TRANSFER_AT = 5;
  private static final int OUTAGE_AT = 25;
  private static final int OUTAGE_SECONDS = 15;
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  /** An error of 20 ms counts as one of 15% at most. */
  private static final double LEAST_BASE_MILLIS = 20 / 0.15;

  private static final String PLACEMENT =
      "{kind: Placement, name: stay, spec: {model: '*', nodes: 'site = \"a\"', replicas: {max: 1}}}";

  private static final String SCENARIO =
      """
      kind: mesh
      duration: %ds
      latencies: {rtt: 0ms, jitter: 0}
      tiers: {edge: {nodes: 2, bandwidth: 20Mbit}}
      sites: [{name: a, delay: 10ms}, {name: b, delay: 40ms}, {name: c, delay: 120ms}]
      models:
        - {name: timer, service: 10ms, constant: true, answer: %d, holders: a-1}
        - {name: padded, size: %d, holders: a-1}
      policy: |
        %s
      workload: {trace: '%s', deadline: %ds}
      timeline:
        - {at: %ds, load: {model: padded, on: c-1}}
        - {at: %ds, isolate: b, lasts: %ds}
      """;

  private final ThreeSites bed;
  private final Random random;
  private final ScheduledExecutorService clients = Executors.newScheduledThreadPool(32);
  private final Map<String, Samples> latencies = new TreeMap<>();

  private record Sent(long millis, String site, int node) {}

  private BedReplay(ThreeSites bed, long seed) {
    this.bed = bed;
    this.random = new Random(seed);
  }

  static Readings measure(Checkout checkout, long seed) throws IOException, InterruptedException {
    Path file = Files.createTempFile("trace", ".csv");
    try {
      Readings real;
      try (ThreeSites bed = ThreeSites.reachable(checkout)) {
        real = new BedReplay(bed, seed).runReal(file);
      }
      String scenario =
          SCENARIO.formatted(
              SECONDS,
              REQUEST_BYTES,
              MODEL_BYTES,
              PLACEMENT,
              file,
              DEADLINE.toSeconds(),
              TRANSFER_AT,
              OUTAGE_AT,
              OUTAGE_SECONDS);
      return compare(real, ScenarioProcess.run(checkout, seed, List.of(scenario)).get(0));
    } finally {
      Files.delete(file);
    }
  }

  private Readings runReal(Path traceFile) throws IOException, InterruptedException {
    try {
      prepare();
      await(send(draw(WARM_UP_SECONDS)));
      List<Sent> trace = draw(SECONDS);
      Files.writeString(
          traceFile,
          trace.stream()
              .map(sent -> "%d,%s,timer,%d%n".formatted(sent.millis(), sent.site(), REQUEST_BYTES))
              .collect(Collectors.joining("", "time_ms,site,model,bytes\n", "")));
      return replay(trace).with("policy_sets_applied", applyPolicySets());
    } finally {
      clients.shutdownNow();
    }
  }

  private void prepare() throws IOException, InterruptedException {
    WanNode source = bed.node("a1");
    source.tryToApply(PLACEMENT).orThrow();
    bed.pushModel(source);
    Path padded = bed.mesh().directory().resolve("padded.onnx");
    byte[] padding = new byte[MODEL_BYTES];
    random.nextBytes(padding);
    PaddedModel.writeOnnx(
        bed.checkout().digitsModel().resolveSibling("digits.onnx"), padded, padding);
    source.operate("model", "push", padded.toString(), "--name", "padded");
    bed.mesh().awaitHolders("padded", 1);
  }

  private List<Sent> draw(int seconds) {
    List<Sent> trace = new ArrayList<>();
    for (double at = 0; at < seconds; at += RandomStreams.exponential(random) / PER_SECOND) {
      String site = SITES.get(random.nextInt(SITES.size()));
      trace.add(new Sent((long) (at * 1000), site, 1 + random.nextInt(2)));
    }
    return trace;
  }

  private Readings replay(List<Sent> trace) throws IOException, InterruptedException {
    SITES.forEach(site -> latencies.put(site, new Samples()));
    long[] before = SITES.stream().mapToLong(this::uplinkBytes).toArray();
    List<Future<?>> steps = send(trace);
    WanNode loader = bed.node("c1");
    steps.add(
        clients.schedule(
            () -> loader.operate("model", "load", "padded"), TRANSFER_AT, TimeUnit.SECONDS));
    steps.add(clients.schedule(bed.site("b")::cut, OUTAGE_AT, TimeUnit.SECONDS));
    steps.add(
        clients.schedule(bed.site("b")::restore, OUTAGE_AT + OUTAGE_SECONDS, TimeUnit.SECONDS));
    await(steps);
    Samples all = Samples.merged(List.copyOf(latencies.values()));
    Readings readings =
        new Readings()
            .with("answered", (double) all.count() / trace.size())
            .with("p99_ms", all.quantile(0.99) / 1e6);
    for (int i = 0; i < SITES.size(); i++) {
      String site = SITES.get(i);
      Samples sorted = Samples.merged(List.of(Objects.requireNonNull(latencies.get(site))));
      readings.with(site + "_p50_ms", sorted.quantile(0.5) / 1e6);
      readings.with(site + "_mb", (uplinkBytes(site) - before[i]) / 1e6);
    }
    return readings;
  }

  private long uplinkBytes(String site) {
    return bed.site(site).bytesIn() + bed.site(site).bytesOut();
  }

  private List<Future<?>> send(List<Sent> trace) throws IOException, InterruptedException {
    List<Future<?>> sent = new ArrayList<>();
    for (Sent request : trace) {
      PublicPortClient client = bed.node(request.site() + request.node()).client();
      sent.add(
          clients.schedule(
              () -> infer(client, request.site()), request.millis(), TimeUnit.MILLISECONDS));
    }
    return sent;
  }

  private void infer(PublicPortClient client, String site) {
    long began = System.nanoTime();
    try {
      client.infer(TimerRequest.of("timer", REQUEST_BYTES), DEADLINE);
    } catch (StatusRuntimeException e) {
      // A request that fails in the outage lowers the answered share, and has no latency.
      return;
    }
    long nanos = System.nanoTime() - began;
    synchronized (latencies) {
      latencies.computeIfAbsent(site, first -> new Samples()).add(nanos);
    }
  }

  private static void await(List<Future<?>> steps) throws IOException, InterruptedException {
    for (Future<?> step : steps) {
      try {
        step.get();
      } catch (ExecutionException e) {
        throw new IOException(e.getCause());
      }
    }
  }

  /** Returns the number of built-in sets of documents that real nodes accept. */
  private int applyPolicySets() throws IOException, InterruptedException {
    int applied = 0;
    for (String name : ResearchBench.TOPOLOGIES) {
      String documents =
          ScenarioProcess.builtIn("policy/world-sites")
              + "---\n"
              + ScenarioProcess.builtIn("policy/" + name + "-policy");
      applied += bed.node("a1").tryToApply(documents).exit() == 0 ? 1 : 0;
    }
    return applied;
  }

  private static Readings compare(Readings real, Readings simulated) {
    Readings both = new Readings();
    real.values()
        .forEach((name, value) -> {
          both.with("real_" + name, value);
          if (simulated.values().containsKey(name)) {
            both.with("sim_" + name, simulated.of(name));
          }
        });
    return both.with("latency_err", worstError(real, simulated, "_p50_ms", LEAST_BASE_MILLIS))
        .with("bytes_err", worstError(real, simulated, "_mb", 0));
  }

  private static double worstError(Readings real, Readings simulated, String suffix, double least) {
    return SITES.stream()
        .map(site -> site + suffix)
        .mapToDouble(
            name -> Math.abs(simulated.of(name) - real.of(name)) / Math.max(least, real.of(name)))
        .max()
        .orElseThrow();
  }
}
