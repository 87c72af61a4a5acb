// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The result of a benchmark run.
 *
 * @param name the benchmark's name
 * @param method the lines of the method text
 * @param quick true for a quick run, whose figures are too noisy to publish
 * @param seed the random seed, or 0 if none was used
 * @param figures the figures of the closing line, in order
 * @param further the remaining figures
 * @param rows all measurements; the name of a value ends in its unit
 * @param skipped the reason for each skipped part
 * @param keptRows the origin of each row that is kept from an earlier run
 */
public record Result(
    String name,
    List<String> method,
    boolean quick,
    long seed,
    List<Figure> figures,
    List<Figure> further,
    List<Map<String, Object>> rows,
    Map<String, String> skipped,
    Map<String, Origin> keptRows) {
  /** Creates a result that keeps no row from an earlier run. */
  public Result(
      String name,
      List<String> method,
      boolean quick,
      long seed,
      List<Figure> figures,
      List<Figure> further,
      List<Map<String, Object>> rows,
      Map<String, String> skipped) {
    this(name, method, quick, seed, figures, further, rows, skipped, Map.of());
  }

  /** Creates a result whose figures are all in the closing line. */
  public Result(
      String name,
      List<String> method,
      boolean quick,
      long seed,
      List<Figure> figures,
      List<Map<String, Object>> rows) {
    this(name, method, quick, seed, figures, List.of(), rows, Map.of());
  }

  /** The layout of the file. */
  @JsonPropertyOrder({
    "name",
    "quick",
    "seed",
    "commit",
    "lastRelease",
    "dirty",
    "keptRows",
    "skipped",
    "figures",
    "required",
    "requiredAtLeast",
    "rivals",
    "machine",
    "method",
    "rows"
  })
  private record Written(
      String name,
      boolean quick,
      long seed,
      String commit,
      String lastRelease,
      boolean dirty,
      Map<String, Origin> keptRows,
      Map<String, String> skipped,
      Map<String, Object> figures,
      Map<String, Double> required,
      Map<String, Double> requiredAtLeast,
      Map<String, Figure.Rival> rivals,
      Machine machine,
      List<String> method,
      List<Map<String, Object>> rows) {}

  /** All figures: those of the closing line, then the further ones. */
  List<Figure> allFigures() {
    return Stream.concat(figures.stream(), further.stream()).toList();
  }

  /** Returns true if every gate passes and no row was aborted. */
  boolean passes() {
    return allFigures().stream().allMatch(Figure::passes);
  }

  /** {@code NAME key=value ... (skipped PART: reason)}: the line that a run ends with. */
  String closingLine() {
    StringBuilder line = new StringBuilder(name);
    figures.forEach(f -> line.append(' ').append(f.name()).append('=').append(f.text()));
    reasons()
        .forEach((why, parts) ->
            line.append(" (skipped " + String.join(", ", parts) + ": " + why + ")"));
    return line.toString();
  }

  /** Skipped parts by their reason, which several parts often share. */
  private Map<String, List<String>> reasons() {
    Map<String, List<String>> reasons = new LinkedHashMap<>();
    skipped.forEach(
        (part, why) -> reasons.computeIfAbsent(why, first -> new ArrayList<>()).add(part));
    return reasons;
  }

  /** Writes {@code NAME.json}, creating the directory if necessary, and returns the file's path. */
  Path write(Path directory, Commit commit, Machine machine) throws IOException {
    Map<String, Object> values = new LinkedHashMap<>();
    Map<String, Double> required = new LinkedHashMap<>();
    Map<String, Double> requiredAtLeast = new LinkedHashMap<>();
    Map<String, Figure.Rival> rivals = new LinkedHashMap<>();
    for (Figure figure : allFigures()) {
      values.put(figure.name(), figure.json());
      Double atMost = figure.atMost();
      if (atMost != null) {
        required.put(figure.name(), atMost);
      }
      Double atLeast = figure.atLeast();
      if (atLeast != null) {
        requiredAtLeast.put(figure.name(), atLeast);
      }
      Figure.Rival rival = figure.rival();
      if (rival != null) {
        rivals.put(figure.name(), rival);
      }
    }
    Written written =
        new Written(
            name,
            quick,
            seed,
            commit.id(),
            ReleasedDistribution.LAST,
            commit.dirty(),
            keptRows,
            skipped,
            values,
            required,
            requiredAtLeast,
            rivals,
            machine,
            method,
            rows);
    Files.createDirectories(directory);
    Path file = directory.resolve(name + ".json");
    String json =
        new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT).writeValueAsString(written);
    Path whole = Files.writeString(directory.resolve(name + ".tmp"), json + "\n");
    return Files.move(whole, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
