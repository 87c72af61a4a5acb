// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import io.rhizome.text.InputException;
import io.rhizome.text.YamlDocument;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Sets fields of a scenario or of its policy documents, before they are checked. */
final class FieldEdits {
  private static final Pattern SEPARATOR = Pattern.compile("[.\\[\\]]+");
  private static final Pattern DOCUMENT = Pattern.compile("[A-Z]\\w*/.*");

  /** The lists in which a name alone stands for an item. */
  private static final List<String> NAMED_LISTS = List.of("models", "sites");

  private FieldEdits() {}

  /** True for a path into a document's spec, such as {@code Placement/mesh.replicas.min}. */
  static boolean isOfDocument(String path) {
    return DOCUMENT.matcher(path).matches();
  }

  /**
   * Sets a field of a scenario. A short form on the way, such as a model's name, is written out.
   */
  static void setInScenario(ObjectNode scenario, String path, String value) {
    set(scenario, path, parse(path, value, YamlDocument.Scalars.TEXT));
  }

  /** Returns the files with a field of one document set. */
  static List<SimulatedPolicy.Text> setInDocument(
      List<SimulatedPolicy.Text> files, String path, String value) {
    String key =
        keys(files).stream()
            .filter(each -> path.startsWith(each + "."))
            .max(Comparator.comparingInt(String::length))
            .orElseThrow(() ->
                new InputException(
                    "%s is no field of a document; there are %s".formatted(path, keys(files))));
    List<SimulatedPolicy.Text> edited = new ArrayList<>();
    for (SimulatedPolicy.Text file : files) {
      List<String> texts = new ArrayList<>();
      for (ObjectNode document : documents(file)) {
        if (key(document).equals(key)) {
          String field = path.substring(key.length() + 1).replaceFirst("^(spec\\.)?", "spec.");
          set(document, field, parse(path, value, YamlDocument.Scalars.JSON));
        }
        texts.add(document.toString());
      }
      edited.add(new SimulatedPolicy.Text(file.file(), String.join("\n---\n", texts)));
    }
    return edited;
  }

  /** Returns the kinds and names of all documents, such as {@code Placement/mesh}. */
  static List<String> keys(List<SimulatedPolicy.Text> files) {
    return files.stream().flatMap(file -> documents(file).stream()).map(FieldEdits::key).toList();
  }

  private static List<ObjectNode> documents(SimulatedPolicy.Text file) {
    return YamlDocument.parseAll(file.file(), file.yaml(), YamlDocument.Scalars.JSON).stream()
        .map(YamlDocument::root)
        .toList();
  }

  private static String key(JsonNode document) {
    return document.path("kind").asText() + "/" + document.path("name").asText();
  }

  private static JsonNode parse(String path, String value, YamlDocument.Scalars scalars) {
    return YamlDocument.parseAll(path, "value: " + value, scalars).get(0).root().path("value");
  }

  private static void set(ObjectNode root, String path, JsonNode value) {
    List<String> steps = SEPARATOR.splitAsStream(path).toList();
    if (steps.isEmpty()) {
      throw new InputException("'" + path + "' names no field; write one such as workload.rate");
    }
    JsonNode parent = root;
    for (int i = 0; i < steps.size(); i++) {
      String step = steps.get(i);
      boolean last = i == steps.size() - 1;
      if (parent instanceof ArrayNode list) {
        int index = index(list, step);
        if (last) {
          list.set(index, value);
        }
        if (!last
            && list.get(index).isTextual()
            && i > 0
            && NAMED_LISTS.contains(steps.get(i - 1))) {
          list.set(index, list.objectNode().set("name", list.get(index)));
        }
        parent = list.get(index);
      } else if (parent instanceof ObjectNode object) {
        if (last) {
          object.set(step, value);
        }
        if (!last && object.path(step).isTextual() && step.matches("latencies|distribution")) {
          object.set(
              step,
              object
                  .objectNode()
                  .set(step.equals("latencies") ? "file" : "shape", object.get(step)));
        }
        parent = last || object.hasNonNull(step) ? object.get(step) : object.putObject(step);
      } else {
        throw new InputException(
            "'%s' is the single value %s, which has no '%s'; set it as a whole"
                .formatted(steps.get(i - 1), parent, step));
      }
    }
  }

  /** Finds an item by its name, or else by its position from 0. */
  private static int index(ArrayNode list, String step) {
    return IntStream.concat(
            IntStream.range(0, list.size())
                .filter(i -> list.get(i).path("name").asText(list.get(i).asText()).equals(step)),
            IntStream.range(0, list.size()).filter(i -> String.valueOf(i).equals(step)))
        .findFirst()
        .orElseThrow(() ->
            new InputException(
                "the list has no item '%s'; write an item's name, or a position below %d"
                    .formatted(step, list.size())));
  }
}
