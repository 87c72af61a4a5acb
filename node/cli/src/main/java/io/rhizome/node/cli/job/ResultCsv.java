// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.infer.AnswerLines;
import io.rhizome.node.cli.infer.InferResponseText;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.text.Printable;
import io.rhizome.v1.JobResult;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes job results as CSV (RFC 4180), one row per item. */
final class ResultCsv {
  private static final Pattern QUOTED = Pattern.compile("[\",]");
  private static final Pattern NUMBER = Pattern.compile("[+-]?[0-9.]+([eE][+-]?[0-9]+)?");
  private static final Pattern FORMULA = Pattern.compile("[=+@-].*");

  private final PrintWriter out;
  private final PrintWriter err;

  /** Prints the header. Warnings go to {@code err}. */
  ResultCsv(PrintWriter out, PrintWriter err) {
    this.err = err;
    this.out = out;
    row("item", "id", "result", "score", "error");
  }

  /**
   * Prints one result. The id is the one of the item's request, such as a file's name; the result
   * is the best class if the model names classes, else all output values.
   */
  void write(JobResult result) {
    String item = Integer.toString(result.getItem());
    if (result.hasError()) {
      row(item, result.getId(), "", "", result.getError());
      return;
    }
    if (!Truncation.of(result.getAnswer()).isEmpty()) {
      err.println("warning: item " + item + " is too long for the model, which read a part of it");
    }
    String id = result.getAnswer().getId();
    try {
      AnswerLines.Scored answer = new InferResponseText(result.getAnswer()).summary();
      row(item, id, answer.text(), answer.score(), "");
    } catch (IOException e) {
      row(item, id, "", "", String.valueOf(e.getMessage()));
    }
  }

  private void row(String... cells) {
    out.println(List.of(cells).stream().map(ResultCsv::cell).collect(Collectors.joining(",")));
  }

  /**
   * Escapes a cell. Prefixes an apostrophe if a spreadsheet would evaluate the text as a formula.
   */
  private static String cell(String text) {
    String shown = Printable.escape(text);
    if (FORMULA.matcher(shown).matches() && !NUMBER.matcher(shown).matches()) {
      shown = "'" + shown;
    }
    return QUOTED.matcher(shown).find() ? '"' + shown.replace("\"", "\"\"") + '"' : shown;
  }
}
