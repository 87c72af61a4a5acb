// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.RunTimes;
import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads measured run times: a column of a table, or one number in each line. */
final class RunTimeFile {
  private static final List<String> COLUMN =
      List.of("runtime", "service", "servicetime", "duration", "latency", "elapsed", "time");

  /** Bounds the memory to 16 MB. */
  private static final int MAX_TIMES = 2_000_000;

  private static final double MAX_NANOS = 3.6e12;

  private RunTimeFile() {}

  static Loaded<RunTimes> read(Path file, @Nullable TimeScale stated) throws IOException {
    SavedText text = InputFiles.open(file);
    boolean bare =
        text.head()
            .lines()
            .filter(line -> !line.isBlank())
            .limit(1)
            .anyMatch(line -> SavedNumbers.isNumber(line.strip()));
    TableCells cells =
        bare
            ? TableCells.ofTabs(text, List.of("run time"))
            : TableCells.of(SavedTable.withAnyOf(text, COLUMN));
    int column = cells.column(COLUMN.toArray(String[]::new));
    FileUnit unit = FileUnit.of(stated, cells.columns().get(column));
    if (unit == null) {
      throw new InputException(
          file
              + ": has no unit; name the column runtime_ms or runtime_s, or set distribution.unit");
    }
    cells.observe(column);
    List<Double> nanos = new ArrayList<>();
    cells.forEach(row -> {
      if (nanos.size() == MAX_TIMES) {
        throw new InputException(
            "%s: has more than %d run times; cut it with head".formatted(file, MAX_TIMES));
      }
      nanos.add(
          cells.amount(row, column, 0, MAX_NANOS / unit.scale().nanos()) * unit.scale().nanos());
    });
    double[] sample = nanos.stream().mapToDouble(value -> value).toArray();
    DoubleSummaryStatistics range = Arrays.stream(sample).summaryStatistics();
    if (range.getAverage() < 1) {
      throw new InputException(file + ": has no run time above 0; is it the right file?");
    }
    FileSummary summary = cells.summarize();
    summary.addFact(unit.text());
    summary.addFact(
        "from %s to %s, mean %s"
            .formatted(
                FileSummary.time(range.getMin()),
                FileSummary.time(range.getMax()),
                FileSummary.time(range.getAverage())));
    return new Loaded<>(RunTimes.ofSample(sample), summary);
  }
}
