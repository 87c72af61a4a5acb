// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.infer.AnswerLines;
import io.rhizome.node.cli.infer.InferResponseText;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.text.table.CsvWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** Writes job results as CSV, one row per item. */
final class ResultCsv {
  /** The names of the {@link #cells}. */
  static final List<String> COLUMNS = List.of("result", "score", "error", "truncated", "version");

  private final PrintWriter out;
  private final PrintWriter err;

  private boolean begun;

  /** Warnings go to {@code err}. */
  ResultCsv(PrintWriter out, PrintWriter err) {
    this.err = err;
    this.out = out;
  }

  /** Prints the header once. It waits for the node's answer, so that an unknown job gets none. */
  void printHeader() {
    if (!begun) {
      begun = true;
      row("item", "id", COLUMNS);
    }
  }

  void write(JobResult result) {
    printHeader();
    if (isTruncated(result)) {
      String item = "item " + result.getItem();
      err.println("warning: " + Truncation.describe(result.getAnswer(), item, item));
    }
    row(Integer.toString(result.getItem()), id(result), cells(result));
  }

  /** Returns the id of the item's request, such as a file's name. */
  static String id(JobResult result) {
    return result.hasError() ? result.getId() : result.getAnswer().getId();
  }

  /** Returns the version or the weights that answered; empty for an error. */
  private static String version(JobResult result) {
    return AnsweringModel.of(result.getAnswer()).versionOrWeights();
  }

  /** Returns whether the model read only a part of the item's text. */
  private static boolean isTruncated(JobResult result) {
    return !Truncation.of(result.getAnswer()).isEmpty();
  }

  /** The result is the best class if the model names classes, else all output values. */
  static List<String> cells(JobResult result) {
    return cells(result, InferResponseText::summary);
  }

  static List<String> cells(
      JobResult result, Function<InferResponseText, AnswerLines.Scored> reading) {
    return Stream.concat(
            outcome(result, reading).stream(),
            Stream.of(isTruncated(result) ? "yes" : "", version(result)))
        .toList();
  }

  private static List<String> outcome(
      JobResult result, Function<InferResponseText, AnswerLines.Scored> reading) {
    if (result.hasError()) {
      return List.of("", "", result.getError());
    }
    try {
      AnswerLines.Scored answer = reading.apply(new InferResponseText(result.getAnswer()));
      return List.of(answer.text(), answer.score(), "");
    } catch (IOException e) {
      return List.of("", "", String.valueOf(e.getMessage()));
    }
  }

  private void row(String item, String id, List<String> cells) {
    CsvWriter.row(
        out,
        Stream.of(List.of(item, id), cells).flatMap(List::stream).map(CsvWriter::values).toList());
  }
}
