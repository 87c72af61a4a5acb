// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The content of a file that {@link Result#write} has written. */
final class ResultFile {
  /** Stands for a file that does not exist. It has no rows and no figures. */
  static final ResultFile NONE = new ResultFile(MissingNode.getInstance());

  private static final String SUFFIX = ".json";

  private final JsonNode json;

  private ResultFile(JsonNode json) {
    this.json = json;
  }

  /** Reads a benchmark's file, or returns {@link #NONE}. */
  static ResultFile read(Path directory, String benchmark) throws IOException {
    Path file = directory.resolve(benchmark + SUFFIX);
    return Files.exists(file) ? new ResultFile(new ObjectMapper().readTree(file.toFile())) : NONE;
  }

  /** Reads all files of a directory, by the names of their benchmarks. */
  static SortedMap<String, ResultFile> readAll(Path directory) throws IOException {
    SortedMap<String, ResultFile> results = new TreeMap<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (String name : files.map(file -> file.getFileName().toString()).toList()) {
        if (name.endsWith(SUFFIX)) {
          String benchmark = name.substring(0, name.length() - SUFFIX.length());
          results.put(benchmark, read(directory, benchmark));
        }
      }
    }
    return results;
  }

  /** Returns the origin of all rows but the {@linkplain #keptRows kept ones}. */
  Origin origin() {
    return origin(json, json.at("/machine/cpu"));
  }

  private static Origin origin(JsonNode fields, JsonNode cpu) {
    return new Origin(
        fields.path("commit").asText(), fields.path("lastRelease").asText(), cpu.asText());
  }

  /** Returns the origin of each row that is kept from an earlier run. */
  Map<String, Origin> keptRows() {
    Map<String, Origin> kept = new LinkedHashMap<>();
    json.path("keptRows")
        .properties()
        .forEach(row -> kept.put(row.getKey(), origin(row.getValue(), row.getValue().path("cpu"))));
    return kept;
  }

  /** Returns a description of each part that is older than the baseline release. */
  List<String> outdatedParts() {
    List<String> parts = new ArrayList<>();
    if (!origin().isCurrent()) {
      parts.add("the run at commit " + origin().shortCommit());
    }
    keptRows()
        .forEach((row, origin) -> {
          if (!origin.isCurrent()) {
            parts.add("the row " + row + " at commit " + origin.shortCommit());
          }
        });
    return parts;
  }

  /** Returns true if every row ran to its end, or was found impossible, at exactly this commit. */
  boolean isWholeRunOf(String commit) {
    return origin().commit().equals(commit)
        && !json.path("dirty").asBoolean()
        && figures().stream()
            .noneMatch(each -> each.form() != Figure.Form.SKIPPED && Double.isNaN(each.value()))
        && keptRows().values().stream().allMatch(row -> row.commit().equals(commit))
        && json.path("skipped")
            .valueStream()
            .noneMatch(why -> why.asText().equals(RowBenchmark.NOT_CHOSEN));
  }

  /** Describes the machine in one phrase. */
  String machine() {
    JsonNode machine = json.path("machine");
    return "%s, %d cores, %d MiB, Java %s"
        .formatted(
            machine.path("cpu").asText(),
            machine.path("cores").asInt(),
            machine.path("memoryMb").asLong(),
            machine.path("java").asText());
  }

  /** Returns true if the row ran, even if it was aborted. */
  boolean hasRow(String row) {
    return json.path("rows").valueStream().anyMatch(each -> each.path("row").asText().equals(row));
  }

  /** Returns the readings of a row, which are empty if the file lacks the row. */
  Map<String, Double> readings(String row) {
    Map<String, Double> readings = new LinkedHashMap<>();
    for (JsonNode each : json.path("rows")) {
      if (each.path("row").asText().equals(row)) {
        each.properties()
            .forEach(field -> readings.put(field.getKey(), field.getValue().asDouble()));
      }
    }
    readings.remove("row");
    return readings;
  }

  /** Returns a figure, unless it was skipped or the file lacks it. */
  Optional<Figure> measured(String name) {
    return figures().stream()
        .filter(figure -> figure.name().equals(name) && figure.form() != Figure.Form.SKIPPED)
        .findFirst();
  }

  /** Returns the names of the current figures of this file that another run has skipped. */
  List<String> figuresSkippedBy(Result other) {
    return other.allFigures().stream()
        .filter(figure -> figure.form() == Figure.Form.SKIPPED)
        .map(Figure::name)
        .filter(name -> origin().isCurrent() && measured(name).isPresent())
        .toList();
  }

  List<Figure> figures() {
    return json.path("figures").properties().stream()
        .map(each -> figure(each.getKey(), each.getValue()))
        .toList();
  }

  private Figure figure(String name, JsonNode value) {
    Figure figure =
        new Figure(
            name,
            value.asDouble(),
            limit("required", name),
            limit("requiredAtLeast", name),
            form(value));
    JsonNode rival = json.path("rivals").path(name);
    return rival.isMissingNode()
        ? figure
        : figure.against(
            rival.path("name").asText(), Figure.Better.valueOf(rival.path("better").asText()));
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
  private @Nullable Double limit(String kind, String figure) {
    JsonNode limit = json.path(kind).path(figure);
    return limit.isMissingNode() ? null : Double.valueOf(Figure.text(limit.asDouble()));
  }
}
