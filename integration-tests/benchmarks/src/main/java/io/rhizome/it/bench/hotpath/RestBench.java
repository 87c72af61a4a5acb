// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import com.google.protobuf.ByteString;
import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Benchmark;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Result;
import io.rhizome.it.bench.resources.JitActivity;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Measures the cost of a REST request with binary tensors relative to gRPC. */
public final class RestBench implements Benchmark {
  private static final int CONCURRENCY = 8;
  private static final int LOGIT_BYTES = 40;
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private final boolean quick;
  private final Comparison.Timing timing;
  private final int cores = Runtime.getRuntime().availableProcessors();

  public RestBench(boolean quick) {
    this.quick = quick;
    this.timing =
        new Comparison.Timing(quick ? 3 : 7, 30, Duration.ofMillis(400), Duration.ofMillis(2500));
  }

  private interface Load {
    LoadClient.Window run(Duration leadIn, Duration window, LoadClient.Counter counter)
        throws IOException, InterruptedException;
  }

  /** A protocol, its load generator and its measurements. */
  private record Protocol(String name, Load load, List<Comparison.Measured> rounds) {
    Protocol(String name, Load load) {
      this(name, load, new ArrayList<>());
    }

    double median(ToDoubleFunction<Comparison.Measured> figure) {
      return Median.of(rounds.stream().mapToDouble(figure).toArray());
    }
  }

  @Override
  public String name() {
    return "rest";
  }

  @Override
  public List<String> method() {
    return """
        A single node holds the digits model. Closed-loop clients send one image per request with
        %d calls in flight, in plaintext on loopback. The protocols alternate:
        %s.
        rest: HTTP/1.1, %d connections, a JSON header and binary tensors in both directions.
        grpc: raw_input_contents, %d connections, as in deploy/bench hop.
        CPU: user and kernel time of the node during the window, including the model.
        cpu_ratio, p50_ratio, rps_ratio: rest / grpc for the medians of CPU per request, p50 and requests/s.
        """
        .formatted(CONCURRENCY, timing.method(), CONCURRENCY, cores)
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    ModelInferRequest request = Digits.read(checkout.digitsTest()).rawRequest(0);
    try (LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      mesh.startAll();
      mesh.pushDigits(1);
      HttpLoadClient http = http(mesh.node(1).httpPort(), request);
      try (LoadClient grpc = new LoadClient(mesh.node(1).apiPort(), cores)) {
        requireSameAnswer(http, grpc, request);
        byte[] encoded = request.toByteArray();
        Protocol rest =
            new Protocol(
                "rest", (leadIn, window, cpu) -> http.run(CONCURRENCY, leadIn, window, cpu));
        Protocol plain =
            new Protocol(
                "grpc",
                (leadIn, window, cpu) ->
                    grpc.run(encoded, LOGIT_BYTES, CONCURRENCY, leadIn, window, cpu));
        measure(List.of(plain, rest), mesh.node(1).pid());
        return result(rest, plain);
      }
    }
  }

  /** Returns a client that sends the request's image as a binary tensor. */
  static HttpLoadClient http(int port, ModelInferRequest request) {
    ByteString pixels = request.getRawInputContents(0);
    String head =
        "{\"inputs\":[{\"name\":\"pixels\",\"shape\":[1,1,8,8],\"datatype\":\"FP32\","
            + "\"parameters\":{\"binary_data_size\":"
            + pixels.size()
            + "}}],\"outputs\":[{\"name\":\"logits\",\"parameters\":{\"binary_data\":true}}]}";
    byte[] json = head.getBytes(StandardCharsets.UTF_8);
    return new HttpLoadClient(
        port,
        "/v2/models/" + Digits.MODEL + "/infer",
        List.of("Inference-Header-Content-Length: " + json.length),
        ByteString.copyFrom(json).concat(pixels).toByteArray());
  }

  private static void requireSameAnswer(
      HttpLoadClient http, LoadClient grpc, ModelInferRequest request) throws IOException {
    ByteString logits = grpc.call(request, CALL_LIMIT).getRawOutputContents(0);
    ByteString body = ByteString.copyFrom(http.call());
    if (logits.size() != LOGIT_BYTES || !body.endsWith(logits)) {
      throw new IllegalStateException("the REST and gRPC responses differ");
    }
  }

  private void measure(List<Protocol> protocols, long pid)
      throws IOException, InterruptedException {
    new JitActivity(List.of(pid))
        .warmUpUntilIdle(
            timing.warmUps(),
            number -> {
              for (Protocol protocol : protocols) {
                var unused = measure(protocol, pid, Duration.ZERO, Comparison.WARM_UP);
              }
              return "warm-up " + number;
            });
    for (int round = 0; round < timing.rounds(); round++) {
      for (int i = 0; i < protocols.size(); i++) {
        Protocol protocol = protocols.get((i + round) % protocols.size());
        protocol.rounds().add(measure(protocol, pid, timing.leadIn(), timing.window()));
      }
      System.out.println("round " + (round + 1) + " of " + timing.rounds() + " done");
    }
  }

  private static Comparison.Measured measure(
      Protocol protocol, long pid, Duration leadIn, Duration window)
      throws IOException, InterruptedException {
    LoadClient.Window seen =
        protocol.load().run(leadIn, window, () -> ProcessCounters.cpuSeconds(pid));
    return new Comparison.Measured(
        seen.latencies().quantile(0.50) / 1e3,
        seen.latencies().quantile(0.99) / 1e3,
        seen.perSecond(),
        seen.counted() * 1e6 / seen.latencies().count());
  }

  private Result result(Protocol rest, Protocol grpc) {
    ReportTable table = new ReportTable("door", "p50 us", "p99 us", "requests/s", "CPU us/request");
    List<Map<String, Object>> rows = new ArrayList<>();
    for (Protocol protocol : List.of(grpc, rest)) {
      table.row(
          protocol.name(),
          Figure.text(protocol.median(Comparison.Measured::p50Micros)),
          Figure.text(protocol.median(Comparison.Measured::p99Micros)),
          Math.round(protocol.median(Comparison.Measured::perSecond)),
          Figure.text(protocol.median(Comparison.Measured::cpuMicros)));
      Map<String, Object> row = new LinkedHashMap<>();
      row.put("door", protocol.name());
      Comparison.putAll(row, protocol.rounds());
      rows.add(row);
    }
    System.out.println();
    System.out.print(table);
    return new Result(
        name(),
        method(),
        quick,
        0,
        List.of(
            Figure.reported("cpu_ratio", ratio(rest, grpc, Comparison.Measured::cpuMicros)),
            Figure.reported("p50_ratio", ratio(rest, grpc, Comparison.Measured::p50Micros)),
            Figure.reported("rps_ratio", ratio(rest, grpc, Comparison.Measured::perSecond))),
        rows);
  }

  private static double ratio(
      Protocol rest, Protocol grpc, ToDoubleFunction<Comparison.Measured> figure) {
    return rest.median(figure) / grpc.median(figure);
  }
}
