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

  /** Two runs that lose no cache differ by up to a hundredth, because their answers differ. */
  private static final double SAME_SHARE = 0.99;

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
        found.atLeast("token_rate_ratio", 0.98, "token_rate_ratio"),
        found.none("failed_before_first", "failed_before_first"),
        found.atMost("mid_stream_error_s", 1, "mid_stream_error_s"),
        found.none("continued_failed", "continued.failed", "cut.failed"),
        found.atMost("pause_ratio", 1.5, "continued.pause_ratio"),
        found.atMost("cancel_ms", 200, "cancel_ms"),
        found.atMost("mixed_ratio", 1.15, "mixed_ratio"),
        found.atLeast("cached_share", 0.9, "cache.cached_share"),
        found
            .atMost("trace_ratio", 0.85, "trace.trace_ratio")
            .against("the router that reads no prompts", Figure.Better.LOWER),
        found.atMost("trace_oracle_ratio", 1.05, "trace.trace_oracle_ratio"),
        found
            .atMost("rival_first_ratio", 0.8, "rival_first.rival_first_ratio")
            .against(GATEWAYS, Figure.Better.LOWER),
        found
            .atLeast("rival_rps_ratio", 1.5, "rival_rps.rival_rps_ratio")
            .against(GATEWAYS, Figure.Better.HIGHER),
        found
            .atMost("rival_token_cpu_ratio", 0.8, "rival_token_cpu.rival_token_cpu_ratio")
            .against(GATEWAYS, Figure.Better.LOWER),
        found
            .atMost("rival_burst_ratio", 0.8, "rival_burst.rival_burst_ratio")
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
            ? found.atLeast("cached_smg_ratio", SAME_SHARE, "cache.cached_smg_ratio")
            : Figure.skipped("cached_smg_ratio");
    figures.add(cached.against("SMG", Figure.Better.HIGHER));
    return figures;
  }
}
