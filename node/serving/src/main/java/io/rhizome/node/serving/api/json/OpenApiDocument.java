// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.rhizome.node.protocol.inference.ModelConfig;
import io.rhizome.v1.JobInfo;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Completes {@code openapi.json}. A schema that the file refers to and does not define is the
 * protobuf message of that name, as {@code MessageJson} writes it.
 */
public final class OpenApiDocument {
  private static final String SCHEMAS = "#/components/schemas/";

  private final ObjectNode schemas;

  private OpenApiDocument(ObjectNode schemas) {
    this.schemas = schemas;
  }

  /** Returns the whole document. Blocks. */
  public static JsonNode read() {
    try (InputStream file = OpenApiDocument.class.getResourceAsStream("/openapi.json")) {
      JsonNode root =
          new ObjectMapper().readTree(Objects.requireNonNull(file, "openapi.json is in the jar"));
      OpenApiDocument document = new OpenApiDocument(root.withObject("/components/schemas"));
      for (String reference : root.findValuesAsText("$ref")) {
        if (root.at(reference.substring(1)).isMissingNode()) {
          document.define(findMessage(reference.substring(SCHEMAS.length())));
        }
      }
      return root;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Descriptor findMessage(String name) {
    Descriptor ofInference = ModelConfig.getDescriptor().getFile().findMessageTypeByName(name);
    if (ofInference != null) {
      return ofInference;
    }
    try {
      return (Descriptor)
          Class.forName(JobInfo.class.getPackageName() + "." + name)
              .getMethod("getDescriptor")
              .invoke(null);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("openapi.json refers to the unknown schema " + name, e);
    }
  }

  private static String nameOf(Descriptor message) {
    Descriptor outer = message.getContainingType();
    return (outer == null ? "" : nameOf(outer)) + message.getName();
  }

  private void define(Descriptor message) {
    if (schemas.has(nameOf(message))) {
      return;
    }
    ObjectNode properties =
        schemas.putObject(nameOf(message)).put("type", "object").putObject("properties");
    for (FieldDescriptor field : message.getFields()) {
      ObjectNode property = properties.putObject(field.getName());
      if (field.isMapField()) {
        describe(
            field.getMessageType().findFieldByName("value"),
            property.put("type", "object").putObject("additionalProperties"));
      } else {
        describe(
            field,
            field.isRepeated() ? property.put("type", "array").putObject("items") : property);
      }
    }
  }

  private void describe(FieldDescriptor field, ObjectNode value) {
    switch (field.getJavaType()) {
      case INT -> value.put("type", "integer");
      case LONG -> value.put("type", "integer").put("format", "int64");
      case FLOAT, DOUBLE -> value.put("type", "number");
      case BOOLEAN -> value.put("type", "boolean");
      case STRING -> value.put("type", "string");
      case BYTE_STRING -> value.put("type", "string").put("format", "hex");
      case ENUM -> {
        value.put("type", "string");
        field
            .getEnumType()
            .getValues()
            .forEach(constant -> value.withArrayProperty("enum").add(constant.getName()));
      }
      case MESSAGE -> {
        value.put("$ref", SCHEMAS + nameOf(field.getMessageType()));
        define(field.getMessageType());
      }
    }
  }
}
