// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.Scale;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Measures the overhead of token streams in the mesh, and the effect of engine faults. */
public final class StreamBench extends MeshBenchmark<EngineMesh> {
  private static final String GATEWAYS = "the better of SMG and vllm-router";

  private static List<StreamRow> rowsWith(@Nullable Path trace) {
    return List.of(
        new FirstTokenRow(),
        new TokenRateRow(),
        new EngineKillRow(),
        new LeaveRow(),
        new MixedRow(),

        // The rate row comes first: its many requests warm the node up for the other three.
        new RivalRateRow(),
        new RivalFirstRow(),
        new RivalTokenRow(),
        new RivalBurstRow(),
        new CachedShareRow(),
        new ContinuedRow(),
        new CutLinkRow(),
        new TraceRow(trace));
  }

  /**
   * Creates the benchmark for a full or quick run. {@code trace} is the file for its row, or null.
   */
  public StreamBench(Scale scale, @Nullable Path trace) {
    super(scale, rowsWith(trace));
  }

  @Override
  public String name() {
    return "stream";
  }

  @Override
  protected List<String> introduction() {
    return List.of(
        "Three nodes, and mock engines attached to them, each a process; clients use OpenAI's API"
            + " and",
        "keep their connections. A hop: client -> node-3 -> the engine's node -> engine, all checks"
            + " on.",
        "The mock engine forms batches as real ones do: a step gives each sequence of the batch a"
            + " token,",
        "and takes longer if sequences join, by their prefill. No two prompts are alike. Rows:");
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return List.of(
        found.reported("ttft_added_ms", "ttft_added_ms"),
        found.reported("token_rate_ratio", "token_rate_ratio"),
        found.none("failed_before_first", "failed_before_first"),
        found.atMost("mid_stream_error_s", 1, "mid_stream_error_s"),
        found.none("continued_failed", "continued.failed", "cut.failed"),
        found.reported("pause_ratio", "continued.pause_ratio"),
        found.atMost("cancel_ms", 200, "cancel_ms"),
        found.reported("mixed_ratio", "mixed_ratio"),
        found.reported("cached_share", "cache.cached_share"),
        found
            .reported("trace_ratio", "trace.trace_ratio")
            .against("the router that reads no prompts", Figure.Better.LOWER),
        found.reported("trace_oracle_ratio", "trace.trace_oracle_ratio"),
        found
            .reported("rival_first_ratio", "rival_first.rival_first_ratio")
            .against(GATEWAYS, Figure.Better.LOWER),
        found
            .reported("rival_rps_ratio", "rival_rps.rival_rps_ratio")
            .against(GATEWAYS, Figure.Better.HIGHER),
        found
            .reported("rival_token_cpu_ratio", "rival_token_cpu.rival_token_cpu_ratio")
            .against(GATEWAYS, Figure.Better.LOWER),
        found
            .reported("rival_burst_ratio", "rival_burst.rival_burst_ratio")
            .against(GATEWAYS, Figure.Better.LOWER));
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    List<Figure> figures =
        new ArrayList<>(
            List.of(
                found.none("silent_ends", "silent_ends"),
                found.atLeast("broken_streams", 1, "broken_streams"),
                found.atLeast("waiting_at_kills", 1, "waiting_at_kills"),
                found.reported("ttft_node_added_ms", "ttft_node_added_ms"),
                found.reported("hop_tokens_per_s", "hop_tokens_per_s"),
                found.reported("cancel_p50_ms", "cancel_p50_ms"),
                found.reported("mixed_ttft_ms", "mixed_ttft_ms"),
                found.reported("mixed_omniscient_ttft_ms", "mixed_omniscient_ttft_ms"),
                found.reported("trace_uncorrected_ratio", "trace.trace_uncorrected_ratio")));
    Figure cached =
        Rival.SMG.isInstalled()
            ? found.reported("cached_smg_ratio", "cache.cached_smg_ratio")
            : Figure.skipped("cached_smg_ratio");
    figures.add(cached.against("SMG", Figure.Better.HIGHER));
    return figures;
  }
}
