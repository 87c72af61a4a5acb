// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.simulator.cli.input.TraceFile;
import io.rhizome.simulator.conversation.TraceRequest;
import io.rhizome.simulator.experiment.conversation.CacheKnowledge;
import io.rhizome.simulator.experiment.conversation.TraceReplay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Replays a trace of conversations in the simulator, with more or less knowledge of the caches. */
final class TraceRow implements StreamRow {
  private static final int CACHE_TOKENS = 1_000_000;

  private final @Nullable Path file;

  /** Creates the row, which is skipped without a file. */
  TraceRow(@Nullable Path file) {
    this.file = file;
  }

  @Override
  public String name() {
    return "trace";
  }

  private static int runs(Scale scale) {
    return scale.of(3, 1);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "simulated: the trace of --trace on %d engines at three sites, at %.0f%% load, with %d tokens"
            .formatted(TraceReplay.ENGINES, 100 * TraceReplay.LOAD, CACHE_TOKENS),
        "of cache each; %d runs. trace_ratio: mean time to first token over that of the router that"
            .formatted(runs(scale)),
        "reads no prompts; trace_oracle_ratio: over that of the router with the true caches");
  }

  @Override
  public Optional<String> skipReason() {
    return file == null
        ? Optional.of("no trace; give Mooncake's conversation_trace.jsonl with --trace FILE")
        : Optional.empty();
  }

  @Override
  public Object kind() {
    return TraceRow.class;
  }

  @Override
  public EngineMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return EngineMesh.stopped(checkout);
  }

  @Override
  public Readings run(EngineMesh unused, Scale scale) throws IOException {
    List<TraceRequest> trace = read(Objects.requireNonNull(file));
    Readings readings = new Readings();
    for (CacheKnowledge knowledge : CacheKnowledge.values()) {
      double millis = 0;
      double share = 0;
      for (int i = 0; i < runs(scale); i++) {
        TraceReplay.Measured run =
            TraceReplay.run(trace, knowledge, CACHE_TOKENS, scale.seed() + i);
        millis += run.firstTokenMillis() / runs(scale);
        share += run.cachedShare() / runs(scale);
      }
      String name = knowledge.name().toLowerCase(Locale.ROOT);
      readings.with(name + "_ms", millis).with(name + "_cached", share);
    }
    double oracle = Math.min(readings.of("true_ms"), readings.of("true_after_probes_ms"));
    return readings
        .with("trace_ratio", readings.of("estimated_ms") / readings.of("none_ms"))
        .with("trace_oracle_ratio", readings.of("estimated_ms") / oracle)
        .with("trace_uncorrected_ratio", readings.of("uncorrected_ms") / oracle);
  }

  private static List<TraceRequest> read(Path file) throws IOException {
    return TraceFile.read(file, null, Map.of(), System.err::println)
        .tell(System.err::println)
        .stream()
        .map(request ->
            new TraceRequest(
                request.nanos() / 1_000_000,
                request.inputTokens(),
                request.outputTokens(),
                request.blocks()))
        .toList();
  }
}
