// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.Checkout;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A benchmark that consists of rows, which can also run individually. */
public abstract class RowBenchmark implements Benchmark {
  /** The scale of this run: full or quick. */
  protected final Scale scale;

  /** Creates the benchmark for a full or quick run. */
  protected RowBenchmark(Scale scale) {
    this.scale = scale;
  }

  /** The names of all rows, in the order in which they run. */
  public abstract List<String> rows();

  /** Runs the given rows and adds their readings to {@code findings}. */
  public abstract void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException;

  /** The figures of the closing line, in its order. */
  public abstract List<Figure> closingFigures(Findings findings);

  /** Returns the figures outside the closing line. Their thresholds also apply. */
  public abstract List<Figure> furtherFigures(Findings findings);

  @Override
  public final Result run(Checkout checkout) throws IOException, InterruptedException {
    Findings findings = new Findings();
    run(checkout, rows(), findings);
    return result(findings, method());
  }

  /**
   * Runs some rows. Each other row keeps its readings from a result file, or else is skipped.
   *
   * @param earlier the content of that file, or a missing node
   */
  final Result run(Checkout checkout, List<String> chosen, JsonNode earlier)
      throws IOException, InterruptedException {
    Findings findings = new Findings();
    List<String> method = new ArrayList<>(method());
    for (String row : rows()) {
      if (!chosen.contains(row)) {
        Map<String, Double> readings = readingsOf(row, earlier);
        if (readings.isEmpty()) {
          findings.skip(row, "not chosen");
        } else {
          findings.add(row, readings);
          method.add(originOf(row, earlier));
        }
      }
    }
    run(checkout, chosen, findings);
    return result(findings, method);
  }

  private static Map<String, Double> readingsOf(String row, JsonNode result) {
    Map<String, Double> readings = new LinkedHashMap<>();
    for (JsonNode each : result.path("rows")) {
      if (each.path("row").asText().equals(row)) {
        each.properties()
            .forEach(field -> readings.put(field.getKey(), field.getValue().asDouble()));
      }
    }
    readings.remove("row");
    return readings;
  }

  /** Returns the line of the method that names the commit at which a kept row was measured. */
  private static String originOf(String row, JsonNode result) {
    String start = "The row " + row + " is kept from a run at commit ";
    for (JsonNode line : result.path("method")) {
      if (line.asText().startsWith(start)) {
        return line.asText();
      }
    }
    return start + result.path("commit").asText() + ".";
  }

  private Result result(Findings findings, List<String> method) {
    List<Figure> closing = closingFigures(findings);
    List<Figure> further = furtherFigures(findings);
    System.out.println();
    System.out.print(Figure.table(closing, further));
    return new Result(
        name(),
        method,
        scale.quick(),
        scale.seed(),
        closing,
        further,
        findings.rows(),
        findings.skipped());
  }

  /** Prints readings, a line for each. */
  protected static void print(Map<String, Double> readings) {
    readings.forEach((name, value) -> System.out.println("  " + name + " " + text(value)));
  }

  private static String text(double value) {
    return value == Math.rint(value) ? Long.toString((long) value) : "%.3f".formatted(value);
  }
}
