// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.simulator.conversation.CacheKnowledge;
import io.rhizome.simulator.conversation.TraceReplay;
import io.rhizome.simulator.conversation.TraceRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
  public Readings run(EngineMesh unused, Scale scale) throws IOException, InterruptedException {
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

  /** Reads a trace. The program {@code xz} unpacks a file whose name ends in {@code .xz}. */
  private static List<TraceRequest> read(Path file) throws IOException, InterruptedException {
    if (!file.toString().endsWith(".xz")) {
      return parse(file, Files.readAllLines(file));
    }
    Process xz =
        new ProcessBuilder("xz", "-dc")
            .redirectInput(file.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader unpacked = xz.inputReader()) {
      List<String> lines = unpacked.lines().toList();
      if (xz.waitFor() != 0) {
        throw new IOException("xz cannot unpack " + file);
      }
      return parse(file, lines);
    }
  }

  private static List<TraceRequest> parse(Path file, List<String> lines) throws IOException {
    ObjectMapper json = new ObjectMapper();
    List<TraceRequest> trace = new ArrayList<>();
    for (int i = 0; i < lines.size(); i++) {
      try {
        if (!lines.get(i).isBlank()) {
          trace.add(request(json.readTree(lines.get(i))));
        }
      } catch (IOException | IllegalArgumentException e) {
        throw new IOException(
            "line %d of %s is not in Mooncake's format: %s".formatted(i + 1, file, e.getMessage()),
            e);
      }
    }
    return trace;
  }

  private static TraceRequest request(JsonNode line) {
    List<Integer> blocks = new ArrayList<>();
    line.required("hash_ids").forEach(id -> blocks.add(id.asInt()));
    return new TraceRequest(
        line.required("timestamp").asLong(),
        line.required("input_length").asInt(),
        line.required("output_length").asInt(),
        blocks);
  }
}
