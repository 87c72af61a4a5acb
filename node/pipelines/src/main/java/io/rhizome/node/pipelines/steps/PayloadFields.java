// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Makes a model's inputs from the fields of a JSON payload. Without a list of fields, each input is
 * the field of its name. A model with one input gets all listed fields in it, as {@link TensorRows}
 * arranges them; a model with several gets one field in each.
 */
public final class PayloadFields {
  /** Bounds the payload's tree, which no memory budget covers. */
  private static final int MAX_BYTES = 512 << 10;

  /** Bounds each value that is copied to a result. */
  private static final int MAX_INCLUDED_CHARS = 4_096;

  private static final int MAX_WORD_BYTES = 64;

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  /** How close a refused payload came to being a reading. */
  public enum Fit {
    /** It has nothing of a reading. */
    FOREIGN,
    /** It has only some of the fields, or was not read. */
    DOUBTFUL,
    /** It is a reading with unusable values. */
    FAULTY;

    /** Judges a payload by the reasons of its error. */
    public static Fit of(Set<Reason> reasons) {
      if (reasons.contains(Reason.NOT_A_READING) || reasons.contains(Reason.NOT_AN_IMAGE)) {
        return FOREIGN;
      }
      return reasons.contains(Reason.INCOMPLETE_READING) ? DOUBTFUL : FAULTY;
    }
  }

  /**
   * The value of a field.
   *
   * @param column true if it was collected from a list of readings
   */
  record Field(String name, JsonNode value, boolean column) {}

  private PayloadFields() {}

  /** Returns a request in the JSON of the Open Inference Protocol. */
  static byte[] toRequest(
      ByteString payload, List<String> names, String model, List<TensorMetadata> inputs)
      throws MalformedException {
    if (inputs.size() > 1 && !names.isEmpty() && names.size() != inputs.size()) {
      throw new MalformedException(
          "source.fields lists %d fields, but model '%s' has %d inputs; list one for each"
              .formatted(names.size(), model, inputs.size()));
    }
    JsonNode root = parse(payload, model);
    boolean bare =
        names.isEmpty() && inputs.size() == 1 && !root.isObject() && !root.path(0).isObject();
    List<Field> fields =
        bare
            ? List.of(new Field(inputs.get(0).getName(), root, false))
            : require(
                root,
                names.isEmpty() ? inputs.stream().map(TensorMetadata::getName).toList() : names);
    ObjectNode request = JSON.createObjectNode();
    for (int i = 0; i < inputs.size(); i++) {
      request
          .withArrayProperty("inputs")
          .add(
              TensorRows.toTensor(
                  inputs.get(i), inputs.size() == 1 ? fields : List.of(fields.get(i))));
    }
    try {
      // This writer escapes half a character, so that the request's reader refuses it.
      return JSON.writeValueAsBytes(request);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns those of the named fields that a payload has. Empty if it has none, or is not JSON. */
  public static Optional<ObjectNode> select(ByteString payload, List<String> names) {
    ObjectNode selected = JSON.createObjectNode();
    try {
      JsonNode root = names.isEmpty() ? selected : parse(payload, "");
      for (String name : names) {
        JsonNode value = find(root, name, name).value();
        if (!value.isMissingNode() && value.toString().length() <= MAX_INCLUDED_CHARS) {
          selected.set(name, value);
        }
      }
    } catch (MalformedException e) {
      // The steps report that, unless their model takes such a payload.
    }
    return selected.isEmpty() ? Optional.empty() : Optional.of(selected);
  }

  private static JsonNode parse(ByteString payload, String model) throws MalformedException {
    if (MediaFormat.isDecoded(payload.asReadOnlyByteBuffer())) {
      throw new MalformedException(
          Reason.NOT_A_READING,
          "the input is an image or a recording, but model '"
              + model
              + "' takes tensors; push it with --preprocess",
          null);
    }
    if (payload.size() > MAX_BYTES) {
      throw new MalformedException(
          Reason.INCOMPLETE_READING,
          "the payload is too long: it has %d bytes, and JSON may have %d"
              .formatted(payload.size(), MAX_BYTES),
          null);
    }
    // Firmware in C often sends the end of its string too.
    int end = payload.size();
    while (end > 0 && payload.byteAt(end - 1) == 0) {
      end--;
    }
    ByteString text = payload.substring(0, end);
    try {
      JsonNode root = JSON.readTree(text.newInput());
      if (root.isMissingNode()) {
        throw new MalformedException(Reason.NOT_A_READING, "the payload is empty", null);
      }
      return root;
    } catch (IOException e) {
      if (end <= MAX_WORD_BYTES && TensorRows.number(text.toStringUtf8()).isPresent()) {
        return TextNode.valueOf(text.toStringUtf8());
      }
      if (e instanceof JsonProcessingException json
          && json.getOriginalMessage().startsWith("Duplicate field")) {
        throw new MalformedException("the payload has two fields of one name; send each once", e);
      }
      throw new MalformedException(
          Reason.NOT_A_READING, "the payload is not JSON, which model '" + model + "' needs", e);
    }
  }

  private static List<Field> require(JsonNode root, List<String> names) throws MalformedException {
    List<Field> fields = new ArrayList<>();
    names.forEach(name -> fields.add(find(root, name, name)));
    List<Field> missing = fields.stream().filter(field -> field.value().isMissingNode()).toList();
    if (!missing.isEmpty()) {
      boolean none = missing.size() == fields.size();
      throw new MalformedException(
          none ? Reason.NOT_A_READING : Reason.INCOMPLETE_READING,
          "the payload %s '%s'; source.fields names the fields to read"
              .formatted(none ? "has no field" : "lacks the field", missing.get(0).name()),
          null);
    }
    return fields;
  }

  /**
   * Follows a path such as {@code accel.x} or {@code values.0}. If a name meets a list, it is
   * looked up in each element, and an element without it gives null.
   */
  private static Field find(JsonNode node, String path, String name) {
    if (node.has(path)) {
      return new Field(name, node.path(path), false);
    }
    String[] parts = path.split("[./]", 2);
    if (node.isArray() && !parts[0].matches("\\d{1,9}")) {
      ArrayNode column = JSON.createArrayNode();
      boolean found = false;
      for (JsonNode reading : node) {
        JsonNode value = find(reading, path, name).value();
        found |= !value.isMissingNode();
        column.add(value.isMissingNode() ? null : value);
      }
      return new Field(name, found ? column : MissingNode.getInstance(), true);
    }
    JsonNode next = node.isArray() ? node.path(Integer.parseInt(parts[0])) : node.path(parts[0]);
    return parts.length == 1 || next.isMissingNode() || next.isNull()
        ? new Field(name, next, false)
        : find(next, parts[1], name);
  }
}
