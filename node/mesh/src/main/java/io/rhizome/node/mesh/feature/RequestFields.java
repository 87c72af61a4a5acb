// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.mesh.identity.Delegation;
import io.rhizome.node.mesh.identity.PlainSignatures;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.Suggestions;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/**
 * The fields of a small JSON object or a query. A null field counts as absent. Methods throw an
 * {@link InputException} that names the field.
 */
public final class RequestFields {
  private final JsonNode object;

  /** Rejects fields other than the known ones, so that a typo is not silently ignored. */
  public RequestFields(JsonNode object, String... known) {
    List<String> names = List.of(known);
    object
        .fieldNames()
        .forEachRemaining(name -> {
          if (!names.contains(name)) {
            throw new InputException(
                "unknown field " + Excerpt.of(name) + Suggestions.suggestion("", name, names));
          }
        });
    this.object = object;
  }

  /** Reads the query of a route that once had no parameters, and so must ignore unknown ones. */
  public static RequestFields lenient(JsonNode query, String... known) {
    return new RequestFields(query.<ObjectNode>deepCopy().retain(known), known);
  }

  /** Returns a whole number from a query, at most the largest int; 0 if it is absent. */
  public int count(String name) {
    return (int) Math.min(whole(name), Integer.MAX_VALUE);
  }

  /** Returns true or false from a query; false if it is absent. */
  public boolean queryFlag(String name) {
    String text = text(name);
    if (!text.matches("|true|false")) {
      throw invalid(name, "true or false");
    }
    return text.equals("true");
  }

  /** Returns a string; empty if it is absent. */
  public String text(String name) {
    if (object.hasNonNull(name) && !object.path(name).isTextual()) {
      throw invalid(name, "a string");
    }
    return object.path(name).asText("");
  }

  /** Returns a string that must not be absent or empty. */
  public String requiredText(String name) {
    String text = text(name);
    if (text.isEmpty()) {
      throw new InputException(name + " is missing");
    }
    return text;
  }

  /** Returns a whole number, which may be given as a string; 0 if it is absent. */
  public long whole(String name) {
    String digits = object.path(name).asText("0");
    if (!digits.matches("[0-9]{1,18}")) {
      throw invalid(name, "a whole number from 0");
    }
    return Long.parseLong(digits);
  }

  /** Returns required bytes in hexadecimal. */
  public byte[] hex(String name) {
    String text = requiredText(name);
    if (text.length() % 2 != 0 || !text.chars().allMatch(HexFormat::isHexDigit)) {
      throw invalid(name, "bytes in hexadecimal");
    }
    return HexFormat.of().parseHex(text);
  }

  /** Returns exactly {@code length} bytes in hexadecimal. */
  public byte[] hex(String name, int length) {
    byte[] bytes = hex(name);
    if (bytes.length != length) {
      throw invalid(name, length + " bytes in hexadecimal");
    }
    return bytes;
  }

  /** Returns true or false; false if it is absent. */
  public boolean flag(String name) {
    if (object.hasNonNull(name) && !object.path(name).isBoolean()) {
      throw invalid(name, "true or false");
    }
    return object.path(name).booleanValue();
  }

  /** Returns a {@link Delegation} as it is, and r and s, as WebCrypto gives them, in DER. */
  public byte[] signature(String name) {
    byte[] bytes = hex(name);
    return Delegation.in(bytes).isPresent()
        ? bytes
        : PlainSignatures.toDer(hex(name, PlainSignatures.BYTES));
  }

  /** Returns a required array of objects that have only the known fields. */
  public List<RequestFields> objects(String name, String... known) {
    if (!object.path(name).isArray()) {
      throw invalid(name, "an array of objects");
    }
    List<RequestFields> items = new ArrayList<>();
    object.path(name).forEach(item -> items.add(new RequestFields(item, known)));
    return items;
  }

  private InputException invalid(String name, String expected) {
    JsonNode value = object.path(name);
    return new InputException(
        "%s must be %s, not %s"
            .formatted(
                name, expected, Excerpt.of(value.isTextual() ? value.asText() : value.toString())));
  }
}
