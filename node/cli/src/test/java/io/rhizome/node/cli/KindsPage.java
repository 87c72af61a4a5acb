// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static io.rhizome.node.cli.ReferencePage.code;
import static io.rhizome.node.cli.ReferencePage.codes;
import static io.rhizome.node.cli.ReferencePage.plain;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The manual's page of the kinds of policy document. */
final class KindsPage {
  private static final Path SCHEMAS = Path.of("../policy/src/main/resources/schemas");

  /** The schemas state a default as the last sentence of a description. */
  private static final Pattern DEFAULT = Pattern.compile("(?:^| )Default:? ((?:(?!\\. ).)*)\\.$");

  private KindsPage() {}

  static ReferencePage render() throws IOException {
    ReferencePage page =
        new ReferencePage(
            "Kinds of policy document",
            "the JSON schemas in `node/policy/src/main/resources/schemas`");
    page.paragraph(
        """
        A [policy](policy.md) document has a `kind`, a `name` and a `spec`, whose fields the tables
        list. If it also has the `version` that `rhizome policy ls -o yaml` prints, it is rejected
        once that version is outdated. `[]` stands for each item of a list. A nested field is
        required only if its parent is present. A duration is written as `250ms`, `10s`, `5m`, `24h`
        or `7d`. `rhizome policy schema KIND` prints a schema, with the patterns of names.
        """);
    try (Stream<Path> files = Files.list(SCHEMAS)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        JsonNode schema = new ObjectMapper().readTree(file.toFile());
        page.paragraph("## " + schema.path("title").asText());
        page.paragraph(plain(schema.path("description").asText()));
        page.table("field", "type and limits", "default", "meaning");
        addFields(page, "", schema.at("/properties/spec"));
      }
    }
    return page;
  }

  private static void addFields(ReferencePage page, String prefix, JsonNode object) {
    for (Map.Entry<String, JsonNode> property : object.path("properties").properties()) {
      String name = prefix + property.getKey();
      JsonNode field = property.getValue();
      String meaning = plain(field.path("description").asText());
      String absent =
          texts(object.path("required")).anyMatch(property.getKey()::equals) ? "required" : "";
      Matcher stated = DEFAULT.matcher(meaning);
      if (stated.find()) {
        absent = stated.group(1);
        meaning = meaning.substring(0, stated.start());
      }
      page.row(code(name), type(field), absent, meaning);
      addFields(page, name + ".", field);
      addFields(page, name + "[].", field.path("items"));
    }
  }

  private static String type(JsonNode field) {
    if (field.has("enum")) {
      return codes(texts(field.path("enum")).distinct());
    }
    if (field.path("pattern").asText().contains("(ms|s|m|h|d)")) {
      return "duration";
    }
    JsonNode type = field.path("type");
    if (type.isArray()) {
      return texts(type).collect(Collectors.joining(" or "));
    }
    return switch (type.asText()) {
      case "array" ->
          "list"
              + range(field, "minItems", "maxItems", " items")
              + "; each: "
              + type(field.path("items"));
      case "string" -> "string" + range(field, "minLength", "maxLength", " characters");
      case "object" ->
          "object" + range(field, "minProperties", "maxProperties", " entries") + values(field);
      default ->
          type.asText()
              + range(field, "minimum", "maximum", "")
              + bound(field, "exclusiveMinimum", ", above ")
              + bound(field, "exclusiveMaximum", ", below ");
    };
  }

  /** Describes the values of an object whose keys are free. */
  private static String values(JsonNode object) {
    JsonNode values = object.path("additionalProperties");
    return values.isObject() ? "; each: " + type(values) : "";
  }

  private static String range(JsonNode field, String least, String most, String unit) {
    String range =
        field.has(least) && field.has(most)
            ? bound(field, least, ", ") + bound(field, most, " to ")
            : bound(field, least, ", at least ") + bound(field, most, ", at most ");
    return range.isEmpty() ? "" : range + unit;
  }

  private static String bound(JsonNode field, String keyword, String words) {
    return field.has(keyword) ? words + field.path(keyword).decimalValue().toPlainString() : "";
  }

  private static Stream<String> texts(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false).map(JsonNode::asText);
  }
}
