// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads a trace of requests: Mooncake's JSON lines, Azure's CSV, or any table with a time. */
public final class TraceFile {
  /** Bounds the memory to about 150 MB. */
  private static final int MAX_REQUESTS = 2_000_000;

  private static final List<String> TIME =
      List.of("timestamp", "time", "arrival", "arrivaltime", "at");

  private TraceFile() {}

  /**
   * Returns the requests in the order of their times, the first at 0.
   *
   * @param unit the unit of times that are numbers; if null, that of the format or the column
   * @param warn is told of a guessed encoding
   */
  public static List<RecordedRequest> read(
      Path file, @Nullable TimeScale unit, Consumer<String> warn) throws IOException {
    SavedText text = InputFiles.open(file, warn);
    List<RecordedRequest> requests = new ArrayList<>();
    Consumer<RecordedRequest> bounded =
        request -> {
          if (requests.size() == MAX_REQUESTS) {
            throw new InputException(
                "%s: has more than %d requests; cut it with head".formatted(file, MAX_REQUESTS));
          }
          requests.add(request);
        };
    if (text.head().lines().limit(20).anyMatch(line -> line.stripLeading().startsWith("{"))) {
      MooncakeLines.read(text, unit, bounded);
    } else {
      readTable(SavedTable.withAnyOf(text, TIME), unit, bounded);
    }
    if (requests.isEmpty()) {
      throw new InputException(file + ": has no requests; is it the right file?");
    }
    requests.sort(Comparator.comparingLong(RecordedRequest::nanos));
    long first = requests.get(0).nanos();
    requests.replaceAll(request -> request.at(request.nanos() - first));
    return requests;
  }

  private static void readTable(
      SavedTable table, @Nullable TimeScale unit, Consumer<RecordedRequest> action)
      throws IOException {
    TableCells cells = new TableCells(table);
    int time = table.foundColumn();
    int model = cells.column("model");
    int site = cells.column("site");
    int input =
        cells.column(
            "inputtokens", "contexttokens", "requesttokens", "prompttokens", "inputlength");
    int output =
        cells.column(
            "outputtokens",
            "generatedtokens",
            "responsetokens",
            "completiontokens",
            "outputlength");
    int bytes = cells.column("bytes", "requestbytes");
    cells.observe(time, input, output, bytes);
    TimeScale named = TimeScale.find(ColumnName.of(table.columns().get(time)).unit()).orElse(null);
    TraceTimes times = new TraceTimes(cells, time, unit == null ? named : unit);
    cells.forEach(
        row ->
            action.accept(
                new RecordedRequest(
                    times.nanos(row),
                    cells.text(row, model).intern(),
                    cells.text(row, site).intern(),
                    cells.count(row, input),
                    cells.count(row, output),
                    cells.count(row, bytes),
                    List.of())));
  }
}
