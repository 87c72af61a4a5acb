// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.store.Manifest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;

/** Formats the response of a task as readable lines. Plain tensors yield no lines. */
public final class AnswerLines {
  /** An element of a classification: its score, index and, if it has one, label. */
  private static final Pattern CLASS =
      Pattern.compile("(-?[0-9]+\\.[0-9]+|NaN|-?Infinity):([0-9]+)(?::(.+))?");

  private final JsonNode response;
  private final List<String> inputs;

  /**
   * A result and its score.
   *
   * @param score the number as the serving node wrote it; empty if there is none
   */
  public record Scored(String text, String score) {
    /** Reads {@code score:index} or {@code score:index:label}; empty for any other text. */
    public static Optional<Scored> ofClass(String element) {
      Matcher parts = CLASS.matcher(element);
      return parts.matches()
          ? Optional.of(
              new Scored(parts.group(3) == null ? parts.group(2) : parts.group(3), parts.group(1)))
          : Optional.empty();
    }
  }

  /**
   * Wraps a response in the JSON form of the Open Inference Protocol v2.
   *
   * @param inputs the name of each row's input; shown if there are several
   */
  AnswerLines(JsonNode response, List<String> inputs) {
    this.response = response;
    this.inputs = inputs;
  }

  List<String> lines() {
    if (has(Manifest.CLASSIFICATION)) {
      return named(classes());
    }
    if (has(TaskOutputs.ANSWER)) {
      return named(answers());
    }
    for (String found : List.of(TaskOutputs.ENTITIES, TaskOutputs.DETECTIONS)) {
      if (has(found)) {
        return named(texts(found).stream().map(AnswerLines::findings).toList());
      }
    }
    if (has(TaskOutputs.TEXT)) {
      return named(texts(TaskOutputs.TEXT));
    }
    if (has(TaskOutputs.SCORE)) {
      return ranking();
    }
    return has(TaskOutputs.EMBEDDING) ? similarities() : List.of();
  }

  private JsonNode output(String name) {
    for (JsonNode output : response.path("outputs")) {
      if (output.path("name").asText().equals(name)) {
        return output;
      }
    }
    return MissingNode.getInstance();
  }

  private boolean has(String name) {
    return !output(name).isMissingNode();
  }

  private List<String> texts(String name) {
    return StreamSupport.stream(output(name).path("data").spliterator(), false)
        .map(JsonNode::asText)
        .toList();
  }

  private double[] numbers(String name) {
    return StreamSupport.stream(output(name).path("data").spliterator(), false)
        .mapToDouble(JsonNode::asDouble)
        .toArray();
  }

  private List<String> named(List<String> rows) {
    return rows.size() < 2 || rows.size() != inputs.size()
        ? rows
        : IntStream.range(0, rows.size())
            .mapToObj(i -> inputs.get(i) + ": " + rows.get(i))
            .toList();
  }

  /** The classes of each row, as in {@code cat (0.998), dog (0.001)}. */
  private List<String> classes() {
    List<String> elements = texts(Manifest.CLASSIFICATION);
    int width = output(Manifest.CLASSIFICATION).path("shape").path(1).asInt(1);
    List<String> rows = new ArrayList<>();
    for (int i = 0; width > 0 && i + width <= elements.size(); i += width) {
      rows.add(
          String.join(
              ", ", elements.subList(i, i + width).stream().map(AnswerLines::readable).toList()));
    }
    return rows;
  }

  /** Formats a classification element. Returns any other text unchanged. */
  private static String readable(String element) {
    return Scored.ofClass(element)
        .map(one -> scored(one.text(), Double.parseDouble(one.score())))
        .orElse(element);
  }

  private static String scored(String text, double score) {
    return String.format(Locale.ROOT, "%s (%.3f)", text, score);
  }

  private List<String> answers() {
    List<String> answers = texts(TaskOutputs.ANSWER);
    double[] scores = numbers(TaskOutputs.SCORE);
    return IntStream.range(0, answers.size())
        .mapToObj(i -> {
          String answer = answers.get(i).isEmpty() ? "no answer" : answers.get(i);
          return i < scores.length ? scored(answer, scores[i]) : answer;
        })
        .toList();
  }

  /** Formats a JSON list of entities or detections, as in {@code Ada Lovelace PER (0.999)}. */
  private static String findings(String list) {
    try {
      List<String> found = new ArrayList<>();
      for (JsonNode item : Json.MAPPER.readTree(list)) {
        String name = (item.path("text").asText() + " " + item.path("label").asText()).strip();
        JsonNode box = item.path("box");
        String place =
            box.isMissingNode()
                ? ""
                : " at %s,%s to %s,%s"
                    .formatted(
                        box.path("xmin"), box.path("ymin"), box.path("xmax"), box.path("ymax"));
        found.add(scored(name, item.path("score").asDouble()) + place);
      }
      return found.isEmpty() ? "nothing found" : String.join(", ", found);
    } catch (JsonProcessingException e) {
      return list;
    }
  }

  /** The texts with their scores, the best first. */
  private List<String> ranking() {
    double[] scores = numbers(TaskOutputs.SCORE);
    return IntStream.range(0, scores.length)
        .boxed()
        .sorted(Comparator.comparingDouble(i -> -scores[i]))
        .map(i -> String.format(Locale.ROOT, "%7.3f", scores[i]) + input(i))
        .toList();
  }

  /** Returns the cosine similarity of each further text to the first. */
  private List<String> similarities() {
    double[] elements = numbers(TaskOutputs.EMBEDDING);
    int size = output(TaskOutputs.EMBEDDING).path("shape").path(1).asInt();
    return IntStream.range(1, size == 0 ? 0 : elements.length / size)
        .mapToObj(i -> String.format(Locale.ROOT, "%6.3f", cosine(elements, size, i)) + input(i))
        .toList();
  }

  private String input(int row) {
    return row < inputs.size() ? "  " + inputs.get(row) : "";
  }

  private static double cosine(double[] elements, int size, int row) {
    double product = 0;
    double first = 0;
    double other = 0;
    for (int i = 0; i < size; i++) {
      double a = elements[i];
      double b = elements[row * size + i];
      product += a * b;
      first += a * a;
      other += b * b;
    }
    return product / Math.sqrt(first * other);
  }
}
