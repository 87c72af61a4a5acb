// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.infer.AnswerLines;
import io.rhizome.node.serving.api.json.OutputValues;
import io.rhizome.text.ConfigException;
import io.rhizome.text.table.CsvWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Writes the rows of a job's input as CSV, each with its result. Both are read in item order. */
final class ResultTable {
  private final String name;
  private final List<String> columns;
  private final TextRows.Cursor rows;
  private final boolean allRows;
  private final PrintWriter out;
  private Function<List<OutputValues>, AnswerLines.Scored> reading = ResultCsv::summary;

  /** The index of the item that the next row with a text has become. */
  private int item;

  private boolean begun;

  /**
   * Prints nothing yet, so that an unknown job gets no header.
   *
   * @param allRows whether rows without a result are printed too
   */
  ResultTable(
      String name, List<String> columns, TextRows.Cursor rows, boolean allRows, PrintWriter out) {
    this.name = name;
    this.rows = rows;
    this.allRows = allRows;
    this.out = out;
    this.columns = columns;
  }

  private void printHeader() {
    if (!begun) {
      begun = true;
      print(columns, ResultCsv.COLUMNS.stream().map(added -> unused(added, columns)).toList());
    }
  }

  private static String unused(String name, List<String> columns) {
    return columns.stream().anyMatch(name::equalsIgnoreCase)
        ? unused("model_" + name, columns)
        : name;
  }

  /** Shows a classifier of tables by its label and that label's probability. */
  void showPredictions() {
    reading = ResultCsv::prediction;
  }

  /** Prints the rows up to that of a result. */
  void write(JobResult result) throws IOException {
    printHeader();
    for (TextRows.Row row = rows.next(); row != null; row = rows.next()) {
      if (row.text().isBlank() || item++ < result.getItem()) {
        printWithoutResult(row);
      } else if (row.id().equals(ResultCsv.id(result))) {
        print(row.cells(), ResultCsv.cells(result, reading));
        return;
      } else {
        throw otherInput(":" + row.line() + ": is not the text of item " + result.getItem());
      }
    }
    throw otherInput(": has no text for item " + result.getItem());
  }

  /** Prints the rows after the last result. */
  void finish() throws IOException {
    printHeader();
    for (TextRows.Row row = rows.next(); row != null; row = rows.next()) {
      printWithoutResult(row);
    }
    if (out.checkError()) {
      throw new ConfigException(
          "the table is incomplete: the disk is full, or the output was closed");
    }
  }

  private ConfigException otherInput(String fault) {
    return new ConfigException(
        name + fault + "; pass the file and --column as they were submitted");
  }

  private void printWithoutResult(TextRows.Row row) {
    if (allRows) {
      print(
          row.cells(), List.of("", "", row.text().isBlank() ? "no text" : "no result yet", "", ""));
    }
  }

  private void print(List<String> own, List<String> added) {
    List<String> cells = new ArrayList<>(own.size() + added.size());
    for (String cell : own) {
      cells.add(CsvWriter.text(cell));
    }
    for (String cell : added) {
      cells.add(CsvWriter.values(cell));
    }
    CsvWriter.row(out, cells);
  }
}
