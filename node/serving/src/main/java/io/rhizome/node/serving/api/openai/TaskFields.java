// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.text.Excerpt;
import java.io.IOException;

/** Reads the JSON fields of a {@link TaskRequest}, and checks the numbers of its answer. */
final class TaskFields {
  private static final int MAX_SHOWN_CHARACTERS = 100;

  private TaskFields() {}

  /** Consumes the value at the parser's position. */
  interface Visitor {
    void visit(String field, JsonParser json) throws IOException, MalformedException;
  }

  /** Visits the fields of a body that are not null. */
  static void read(byte[] body, Visitor visitor) throws MalformedException {
    try (JsonParser json = JsonRequestBody.JSON.createParser(body)) {
      json.nextToken();
      readObject(json, visitor);
    } catch (IOException e) {
      throw JsonRequestBody.malformed(e);
    }
  }

  /** Visits the fields of the object that begins at the parser's position. */
  static void readObject(JsonParser json, Visitor visitor) throws IOException, MalformedException {
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      if (json.nextToken() != JsonToken.VALUE_NULL) {
        visitor.visit(field, json);
      }
    }
  }

  static int positive(String field, JsonParser json) throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.VALUE_NUMBER_INT
        || json.getNumberType() != JsonParser.NumberType.INT
        || json.getIntValue() < 1) {
      throw wrong(field, "a whole number from 1", json);
    }
    return json.getIntValue();
  }

  static boolean flag(String field, JsonParser json) throws IOException, MalformedException {
    if (!json.currentToken().isBoolean()) {
      throw wrong(field, "true or false", json);
    }
    return json.getBooleanValue();
  }

  /** Reads a short text, such as the name of a prompt. */
  static String name(String field, JsonParser json) throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.VALUE_STRING) {
      throw wrong(field, "a text", json);
    }
    return word(json);
  }

  /** Returns the start of a value that should be short. */
  static String word(JsonParser json) throws IOException {
    return new String(
        json.getTextCharacters(),
        json.getTextOffset(),
        Math.min(MAX_SHOWN_CHARACTERS, json.getTextLength()));
  }

  static MalformedException wrong(String field, String expected, JsonParser json)
      throws IOException {
    String kind = json.currentToken() == JsonToken.VALUE_STRING ? "the text " : "";
    return new MalformedException(
        "field '%s' must be %s, not %s%s".formatted(field, expected, kind, Excerpt.of(word(json))));
  }
}
