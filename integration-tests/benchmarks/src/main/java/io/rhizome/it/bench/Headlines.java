// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Generates the README's table of figures from the result files. A row appears if its figure was
 * measured, whether it is good or not.
 */
final class Headlines {
  private static final String HEADER = "| figure | measured |\n|---|---|\n";
  private static final Pattern DECIMAL = Pattern.compile("\\d+\\.\\d+");

  private static final List<Headline> ALL =
      List.of(
          new Headline(
              "serve",
              "photo",
              "Time to classify a photo",
              "with ResNet-50, relative to a FastAPI script with the faster of ONNX Runtime and OpenVINO",
              "×"),
          new Headline(
              "serve",
              "document",
              "Time to embed 64 passages",
              "with MiniLM, relative to that script",
              "×"),
          new Headline(
              "serve",
              "beside_documents",
              "Time to embed such passages",
              "from three clients beside a fourth's queries, relative to that script",
              "×"),
          new Headline(
              "faults",
              "gap_kill_ms",
              "Longest pause in answers",
              "when one of two busy nodes that have the model loaded is killed",
              " ms"),
          new Headline(
              "stream",
              "rival_token_cpu_ratio",
              "CPU time for a token",
              "in a warm node, relative to the better of the routers SMG and vllm-router",
              "×"),
          new Headline(
              "hop",
              "p50_added_ratio",
              "Median latency that a second node adds",
              "to a small request, relative to a plain gRPC proxy",
              "×"));

  private Headlines() {}

  /**
   * A row of the table.
   *
   * @param subject what the figure measures, as the text of the link to its benchmark
   * @param conditions the scenario, and the rival if there is one
   * @param unit follows the value
   */
  private record Headline(
      String benchmark, String figure, String subject, String conditions, String unit) {
    Optional<String> render(Map<String, ResultFile> results) {
      return results.getOrDefault(benchmark, ResultFile.NONE).measured(figure).map(this::row);
    }

    private String row(Figure measured) {
      String verdict =
          !measured.passes() ? ", **fails its gate**" : measured.isBehind() ? ", behind" : "";
      return "| [%s](%s#%s) %s | %s%s |\n"
          .formatted(
              subject,
              GeneratedFiles.PAGE,
              benchmark,
              conditions,
              withoutTrailingZeros(measured.text()) + unit,
              verdict);
    }
  }

  /** Returns the headlines as a Markdown table, or nothing if none was measured. */
  static String render(Map<String, ResultFile> results) {
    String rows =
        ALL.stream().flatMap(each -> each.render(results).stream()).collect(Collectors.joining());
    return rows.isEmpty() ? "" : HEADER + rows;
  }

  /** Shortens numbers without rounding, which could make a loss look like a draw. */
  private static String withoutTrailingZeros(String text) {
    return DECIMAL
        .matcher(text)
        .replaceAll(number -> new BigDecimal(number.group()).stripTrailingZeros().toPlainString());
  }
}
