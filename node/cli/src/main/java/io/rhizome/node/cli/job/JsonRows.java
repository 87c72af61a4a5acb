// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import io.rhizome.text.Surrogates;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A file with one JSON object on each line, as in {@code {"text": "..."}}.
 *
 * @param field the field that holds the text
 * @param columns the fields of all lines
 */
record JsonRows(LineRows lines, String field, List<String> columns) implements TextRows {
  static final String USUAL_FIELD = "text";

  /** The fields of requests and batch lines that hold text. */
  private static final Set<String> OF_REQUESTS =
      Set.of("id", "model_name", "model_version", "custom_id", "method", "url");

  private static final int MAX_COLUMNS = 1_000;
  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(
              DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
              DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  /** Returns whether a file that begins like this has texts, as opposed to requests. */
  static boolean begins(String head) throws IOException {
    try (var json = JSON.createParser(head)) {
      json.nextToken();
      boolean hasText = false;
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        JsonToken value = json.nextToken();
        if (name.equals("inputs") || (name.equals("body") && value == JsonToken.START_OBJECT)) {
          return false;
        }
        hasText |=
            name.equals(USUAL_FIELD)
                || (value == JsonToken.VALUE_STRING && !OF_REQUESTS.contains(name));
        json.skipChildren();
      }
      return hasText;
    } catch (JsonProcessingException e) {
      return false;
    }
  }

  /** Reads the whole file to find its fields. */
  static JsonRows of(SavedText file, String field) throws IOException {
    LineRows lines = new LineRows(file);
    Set<String> columns = new LinkedHashSet<>();
    try (Cursor cursor = lines.open()) {
      for (Row line = cursor.next(); line != null; line = cursor.next()) {
        parse(file, line, field).fieldNames().forEachRemaining(columns::add);
        if (columns.size() > MAX_COLUMNS
            || columns.stream().mapToLong(String::length).sum() > SavedText.MAX_ROW_CHARACTERS) {
          throw new ConfigException(
              "%s:%d: the lines have too many different fields; keep at most %d"
                  .formatted(file.name(), line.line(), MAX_COLUMNS));
        }
      }
    }
    return new JsonRows(lines, field, List.copyOf(columns));
  }

  private static JsonNode parse(SavedText file, Row line, String field) {
    String where = file.name() + ":" + line.line();
    try {
      JsonNode object = JSON.readTree(line.text());
      if (!object.path(field).isTextual() && !object.path(field).isNull()) {
        throw new ConfigException(
            "%s: has no text in a field '%s': %s; name the field with --column"
                .formatted(where, field, Excerpt.of(line.text())));
      }
      if (Surrogates.hasUnpaired(object.path(field).asText())) {
        throw new ConfigException(
            "%s: field '%s' has half a character (an unpaired surrogate); remove it, and split texts only between whole characters"
                .formatted(where, field));
      }
      return object;
    } catch (JsonProcessingException e) {
      throw new ConfigException(
          "%s: is not one JSON object (%s); put each object on a line of its own, as jq -c does"
              .formatted(where, String.valueOf(e.getOriginalMessage()).split(" \\(|:", 2)[0]),
          e);
    }
  }

  @Override
  public Cursor open() throws IOException {
    Cursor cursor = lines.open();
    return new Cursor() {
      @Override
      public @Nullable Row next() throws IOException {
        Row line = cursor.next();
        if (line == null) {
          return null;
        }
        JsonNode object = parse(lines.file(), line, field);
        List<String> cells = columns.stream().map(name -> cell(object.path(name))).toList();
        return new Row(line.line(), cells, cell(object.path(field)), cell(object.path("id")));
      }

      @Override
      public void close() throws IOException {
        cursor.close();
      }
    };
  }

  private static String cell(JsonNode value) {
    return value.isContainerNode() ? value.toString() : value.asText("");
  }
}
