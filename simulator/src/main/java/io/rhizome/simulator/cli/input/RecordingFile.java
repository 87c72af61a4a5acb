// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.conversation.TimedAnswer;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reads the times of an engine's answers, as {@code rhizome sim record} writes them. */
public final class RecordingFile {
  /** The columns of a recording. The last is optional. */
  public static final String HEADER =
      "time_ms,input_tokens,output_tokens,first_token_ms,latency_ms,cached_tokens";

  /** A fit replays each token about a thousand times. */
  private static final long MAX_OUTPUT_TOKENS = 1_000_000;

  private static final int MAX_INPUT_TOKENS = 1_000_000;
  private static final double MAX_NANOS = 3.6e12;

  private RecordingFile() {}

  /** Returns the answers in the order in which their requests were sent. */
  public static Loaded<List<TimedAnswer>> read(Path file) throws IOException {
    TableCells cells = TableCells.of(SavedTable.withAnyOf(InputFiles.open(file), List.of("time")));
    int time = cells.namedColumn("time");
    int input = cells.namedColumn("input_tokens");
    int output = cells.namedColumn("output_tokens");
    int first = cells.namedColumn("first_token");
    int latency = cells.namedColumn("latency");
    int cached = cells.column("cachedtokens");
    double firstUnit = unitNanos(file, cells.columns().get(first));
    double latencyUnit = unitNanos(file, cells.columns().get(latency));
    cells.observe(time, input, output, first, latency, cached);
    TraceTimes times =
        new TraceTimes(cells, time, FileUnit.of(null, cells.columns().get(time)), null);
    List<TimedAnswer> answers = new ArrayList<>();
    long[] tokens = {0};
    cells.forEach(row -> {
      long firstNanos = Math.round(cells.amount(row, first, 0, MAX_NANOS / firstUnit) * firstUnit);
      long latencyNanos =
          Math.round(cells.amount(row, latency, 0, MAX_NANOS / latencyUnit) * latencyUnit);
      if (firstNanos == 0 || firstNanos > latencyNanos) {
        throw cells.refusal(row, first, "must be above 0, and at most the latency");
      }
      int uncached = cells.count(row, input) - cells.count(row, cached);
      if (uncached < 0 || uncached > MAX_INPUT_TOKENS) {
        throw cells.refusal(row, input, "must be from the cached tokens to " + MAX_INPUT_TOKENS);
      }
      if (cells.count(row, output) == 0) {
        throw cells.refusal(row, output, "must be at least 1; remove failed requests");
      }
      tokens[0] += cells.count(row, output);
      if (tokens[0] > MAX_OUTPUT_TOKENS) {
        throw new InputException(
            "%s: has more than %d output tokens; cut it with head"
                .formatted(file, MAX_OUTPUT_TOKENS));
      }
      answers.add(
          new TimedAnswer(
              times.nanos(row),
              Math.max(1, uncached),
              cells.count(row, output),
              firstNanos,
              latencyNanos));
    });
    if (answers.stream().noneMatch(answer -> answer.outputTokens() > 1)) {
      throw new InputException(file + ": has no answer of more than one token; record longer ones");
    }
    answers.sort(Comparator.comparingLong(TimedAnswer::sentNanos));
    FileSummary summary = cells.summarize();
    summary.addFact(times.describe());
    summary.addFact(
        "spans "
            + FileSummary.time(
                (double)
                    (answers.get(answers.size() - 1).sentNanos() - answers.get(0).sentNanos())));
    return new Loaded<>(answers, summary);
  }

  private static double unitNanos(Path file, String column) {
    FileUnit unit = FileUnit.of(null, column);
    if (unit == null) {
      throw new InputException(
          "%s: the column %s has no unit; end its name with _ms or _s"
              .formatted(file, Excerpt.of(column)));
    }
    return unit.scale().nanos();
  }
}
