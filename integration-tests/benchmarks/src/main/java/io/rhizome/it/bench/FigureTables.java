// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the tables in {@code docs/benchmarks.md} from the result files. Each table stands
 * between two marker lines that name its benchmark.
 */
final class FigureTables {
  private static final int SHOWN_COMMIT = 10;

  private FigureTables() {}

  /**
   * Returns the page with regenerated tables.
   *
   * @throws IOException if a benchmark has results but no marker lines in the page
   */
  static String update(String page, Path results) throws IOException {
    ObjectMapper json = new ObjectMapper();
    String updated = page;
    for (Path file : files(results)) {
      JsonNode result = json.readTree(file.toFile());
      updated = replace(updated, result.get("name").asText(), render(result));
    }
    return updated;
  }

  private static String replace(String page, String benchmark, String table) throws IOException {
    String first = "<!-- figures of " + benchmark + " -->";
    String last = "<!-- end of " + benchmark + " -->";
    int begin = page.indexOf(first);
    int end = page.indexOf(last);
    if (begin < 0 || end < begin) {
      throw new IOException(
          "no place for the figures of %s: the page lacks the lines '%s' and '%s'"
              .formatted(benchmark, first, last));
    }
    return page.substring(0, begin + first.length()) + "\n" + table + page.substring(end);
  }

  private static String render(JsonNode result) {
    JsonNode machine = result.get("machine");
    String commit = result.get("commit").asText();
    StringBuilder table =
        new StringBuilder(
            "`deploy/bench %s%s` at commit %s, on %s, %d cores, %d MiB, Java %s:\n\n"
                .formatted(
                    result.get("name").asText(),
                    result.get("quick").asBoolean() ? " --quick" : "",
                    commit.substring(0, Math.min(SHOWN_COMMIT, commit.length())),
                    machine.get("cpu").asText(),
                    machine.get("cores").asInt(),
                    machine.get("memoryMb").asLong(),
                    machine.get("java").asText()));
    table.append("| figure | measured | required |\n|---|---|---|\n");
    for (Map.Entry<String, JsonNode> each : result.get("figures").properties()) {
      Figure figure = figure(result, each.getKey(), each.getValue());
      table.append(
          "| `%s` | %s | %s%s |\n"
              .formatted(
                  figure.name(),
                  figure.text(),
                  figure.thresholdText(),
                  figure.meetsThresholds() ? "" : ", **missed**"));
    }
    return table.toString();
  }

  private static Figure figure(JsonNode result, String name, JsonNode value) {
    return new Figure(
        name,
        value.asDouble(),
        limit(result, "required", name),
        limit(result, "requiredAtLeast", name),
        form(value));
  }

  private static Figure.Form form(JsonNode value) {
    if (value.isBoolean()) {
      return Figure.Form.TRUTH;
    }
    if (value.isTextual() && value.asText().equals("skipped")) {
      return Figure.Form.SKIPPED;
    }
    return value.isIntegralNumber() ? Figure.Form.COUNT : Figure.Form.MEASURE;
  }

  /** Returns a threshold rounded like a measured value, so that both compare as displayed. */
  private static @Nullable Double limit(JsonNode result, String kind, String figure) {
    JsonNode limit = result.path(kind).path(figure);
    return limit.isMissingNode() ? null : Double.valueOf(Figure.text(limit.asDouble()));
  }

  private static List<Path> files(Path results) throws IOException {
    try (Stream<Path> found = Files.list(results)) {
      return found.filter(file -> file.toString().endsWith(".json")).sorted().toList();
    }
  }
}
