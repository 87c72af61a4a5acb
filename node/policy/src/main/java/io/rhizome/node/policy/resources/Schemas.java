// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.rhizome.text.Suggestions;
import io.rhizome.text.YamlDocument;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Validates documents against their schemas, which load lazily on the first change. Thread-safe.
 */
final class Schemas {
  /** Descriptions of the schemas' patterns, for messages. */
  private static final Map<String, String> FORMS =
      Map.of(
          "^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$",
          "a name of letters without accents, digits, '.', '_' and '-', 128 at most",
          "^[A-Za-z0-9_*][A-Za-z0-9._*-]{0,127}$",
          "a name of letters without accents, digits, '.', '_', '-' and '*', 128 at most",
          "^[1-9][0-9]{0,8} *(ms|s|m|h|d)$",
          "a duration such as 250ms, 10s, 5m, 24h or 7d",
          "^([01][0-9]|2[0-3]):[0-5][0-9]$",
          "a time such as \"22:00\"");

  private static final Map<Kind, Schema> SCHEMAS = load();

  private Schemas() {}

  /**
   * A fault of a document.
   *
   * @param pointer JSON pointer of the value, or of the object that lacks a field
   * @param message for people, beginning with the field
   */
  record Fault(String pointer, String message) {}

  private static Map<Kind, Schema> load() {
    Map<Kind, Schema> schemas = new EnumMap<>(Kind.class);
    for (Kind kind : Kind.values()) {
      schemas.put(kind, compile(kind.schema()));
    }
    return schemas;
  }

  /** A schema of this text, draft 2020-12. */
  static Schema compile(String text) {
    return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
        .getSchema(text, InputFormat.JSON);
  }

  /** A resource of this build, as text. */
  static String text(String path) {
    try (InputStream in = Schemas.class.getResourceAsStream(path)) {
      if (in == null) {
        throw new IllegalStateException(path + " is not in this build");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the first fault in field order. Missing fields come last, because the cause is often a
   * misspelt key.
   */
  static Optional<Fault> check(Kind kind, ObjectNode document) {
    Schema schema = SCHEMAS.get(kind);
    if (schema == null) {
      throw new IllegalStateException("no schema of " + kind);
    }
    Optional<Fault> fault = check(schema, document);
    return fault.isPresent() ? fault : SemanticChecks.check(kind, document);
  }

  /** Validates against a schema, without semantic checks. */
  static Optional<Fault> check(Schema schema, ObjectNode document) {
    return schema.validate(document).stream()
        .min(
            Comparator.comparing(Schemas::isMissing)
                .thenComparing(error -> fault(schema.getSchemaNode(), error).pointer()))
        .map(error -> fault(schema.getSchemaNode(), error));
  }

  private static Fault fault(JsonNode schema, Error error) {
    String at = error.getInstanceLocation().toString();
    String property = error.getProperty();
    if ("additionalProperties".equals(error.getKeyword()) && property != null) {
      String pointer = at + "/" + property;
      return new Fault(
          pointer,
          "unknown key '"
              + YamlDocument.dotted(pointer)
              + "'"
              + Suggestions.suggestion(prefix(at), property, siblings(schema, error)));
    }
    if (isMissing(error) && property != null) {
      return new Fault(
          at, "'" + YamlDocument.dotted(at + "/" + property) + "' is missing" + alsoMissing(error));
    }
    String form = FORMS.get(error.getSchemaNode().asText());
    return "pattern".equals(error.getKeyword()) && form != null
        ? new Fault(
            at,
            "'%s' must be %s, not '%s'"
                .formatted(YamlDocument.dotted(at), form, error.getInstanceNode().asText()))
        : new Fault(at, "'" + YamlDocument.dotted(at) + "': " + error.getMessage());
  }

  /** Names the other required fields that the same object lacks, so that one edit adds all. */
  private static String alsoMissing(Error error) {
    List<String> others = new ArrayList<>();
    for (JsonNode required : error.getSchemaNode()) {
      String field = required.asText();
      if (!field.equals(error.getProperty()) && !error.getInstanceNode().has(field)) {
        others.add("'" + YamlDocument.dotted(error.getInstanceLocation() + "/" + field) + "'");
      }
    }
    return others.isEmpty() ? "" : "; also add " + String.join(", ", others);
  }

  private static boolean isMissing(Error error) {
    return "required".equals(error.getKeyword());
  }

  /** Returns the allowed keys of the object that has an unknown key. */
  private static List<String> siblings(JsonNode schema, Error error) {
    String location = error.getSchemaLocation().getFragment().toString();
    String parent = location.substring(0, Math.max(0, location.lastIndexOf('/')));
    List<String> known = new ArrayList<>();
    schema.at(parent + "/properties").fieldNames().forEachRemaining(known::add);
    return known;
  }

  private static String prefix(String pointer) {
    return pointer.isEmpty() ? "" : YamlDocument.dotted(pointer) + ".";
  }
}
