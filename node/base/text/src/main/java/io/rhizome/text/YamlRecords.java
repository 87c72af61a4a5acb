// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import java.lang.reflect.RecordComponent;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Binds YAML documents to records, and reports mismatches with their line. */
public final class YamlRecords {
  private YamlRecords() {}

  /**
   * Binds a whole document.
   *
   * @param mapper knows the types of the record's fields
   * @throws InputException naming line and field
   */
  public static <T> T bind(YamlDocument document, ObjectMapper mapper, Class<T> type) {
    try {
      return mapper.treeToValue(document.root(), type);
    } catch (JsonProcessingException e) {
      throw refusal(document, e);
    }
  }

  private static InputException refusal(YamlDocument document, JsonProcessingException e) {
    String pointer = "";
    if (e instanceof JsonMappingException mapping) {
      for (JsonMappingException.Reference step : mapping.getPath()) {
        String field = step.getFieldName();
        pointer =
            YamlDocument.child(pointer, field == null ? String.valueOf(step.getIndex()) : field);
      }
    }
    String path = YamlDocument.dotted(pointer);
    if (e instanceof UnrecognizedPropertyException unknown) {
      return document.refuse(
          pointer,
          "unknown key '"
              + path
              + "'"
              + Suggestions.suggestion(prefix(path), unknown.getPropertyName(), known(unknown)));
    }
    String reason = reason(document.root().at(pointer), e);
    // A record validates its fields in its constructor. The message starts with the field name.
    String at =
        e instanceof ValueInstantiationException
            ? YamlDocument.child(pointer, reason.split(" ", 2)[0])
            : pointer;
    return document.refuse(at, path.isEmpty() ? reason : path + ": " + reason);
  }

  private static String reason(JsonNode found, JsonProcessingException e) {
    if (e.getCause() instanceof IllegalArgumentException cause) {
      return String.valueOf(cause.getMessage());
    }
    Class<?> type = e instanceof MismatchedInputException wrong ? wrong.getTargetType() : null;
    if (type == null) {
      return e.getOriginalMessage();
    }
    if (found.isValueNode() && type.isEnum()) {
      return "must be one of %s, not '%s'".formatted(constants(type), found.asText());
    }
    if (found.isValueNode()) {
      return type.isRecord() ? "expected 'key: value' lines: " + fields(type) : "expected a list";
    }
    return (found.isArray() ? "a list does" : "'key: value' lines do") + " not belong here";
  }

  private static String constants(Class<?> type) {
    return Stream.of(type.getEnumConstants())
        .map(constant -> constant.toString().toLowerCase(Locale.ROOT))
        .collect(Collectors.joining(", "));
  }

  private static String fields(Class<?> type) {
    return Stream.of(type.getRecordComponents())
        .map(RecordComponent::getName)
        .collect(Collectors.joining(", "));
  }

  private static String prefix(String path) {
    return path.substring(0, path.lastIndexOf('.') + 1);
  }

  private static SortedSet<String> known(UnrecognizedPropertyException e) {
    SortedSet<String> known = new TreeSet<>();
    e.getKnownPropertyIds().forEach(id -> known.add(String.valueOf(id)));
    return known;
  }
}
