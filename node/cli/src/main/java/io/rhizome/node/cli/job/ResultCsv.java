// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.infer.AnswerLines.Scored;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.serving.api.json.OutputValues;
import io.rhizome.store.Manifest;
import io.rhizome.text.table.CsvWriter;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.StringJoiner;
import java.util.function.Function;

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
    row(Integer.toString(result.getItem()), id(result), cells(result, ResultCsv::summary));
  }

  /** Returns the id of the item's request, such as a file's name. */
  static String id(JobResult result) {
    return result.hasError() ? result.getId() : result.getAnswer().getId();
  }

  /** Returns whether the model read only a part of the item's text. */
  private static boolean isTruncated(JobResult result) {
    return !Truncation.of(result.getAnswer()).isEmpty();
  }

  /** Returns the cells of {@link #COLUMNS}. An error has no version. */
  static List<String> cells(JobResult result, Function<List<OutputValues>, Scored> reading) {
    Scored answer = new Scored("", "");
    String error = result.getError();
    if (!result.hasError()) {
      try {
        answer = reading.apply(OutputValues.of(result.getAnswer()));
      } catch (IOException | MalformedException e) {
        error = String.valueOf(e.getMessage());
      }
    }
    String version = AnsweringModel.of(result.getAnswer()).versionOrWeights();
    return List.of(answer.text(), answer.score(), error, isTruncated(result) ? "yes" : "", version);
  }

  /** Returns the top class and its score, or all output values if there is no classification. */
  static Scored summary(List<OutputValues> outputs) {
    StringJoiner values = new StringJoiner(" ");
    for (OutputValues output : outputs) {
      if (output.name().equals(Manifest.CLASSIFICATION) && output.count() > 0) {
        Optional<Scored> best = Scored.ofClass(output.text(0));
        if (best.isPresent()) {
          return best.get();
        }
      }
      for (int i = 0; i < output.count(); i++) {
        values.add(output.text(i));
      }
    }
    return new Scored(values.toString(), "");
  }

  /**
   * Returns the label and its probability if a classifier of tables has answered, else the summary.
   */
  static Scored prediction(List<OutputValues> outputs) {
    if (outputs.isEmpty()
        || !outputs.get(0).name().endsWith("label")
        || outputs.get(0).count() != 1) {
      return summary(outputs);
    }
    OptionalInt best =
        outputs.size() > 1 && outputs.get(1).name().contains("probabilit")
            ? outputs.get(1).indexOfLargest()
            : OptionalInt.empty();
    return new Scored(
        outputs.get(0).text(0), best.isPresent() ? outputs.get(1).text(best.getAsInt()) : "");
  }

  private void row(String item, String id, List<String> cells) {
    List<String> all = new ArrayList<>(List.of(item, id));
    all.addAll(cells);
    all.replaceAll(CsvWriter::values);
    CsvWriter.row(out, all);
  }
}
