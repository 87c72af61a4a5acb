// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.pipelines.steps.PayloadFields.Field;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.text.Excerpt;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Arranges the values of a payload's fields in one tensor. It refuses whatever could be read in two
 * ways, since scrambled values still get a score.
 *
 * <table>
 *   <caption>Examples for an input of the shape [-1, 3]</caption>
 *   <tr><td>{@code a: 1, b: [2, 3]}<td>one row, from the fields in their order
 *   <tr><td>{@code a: [1, 4], b: [2, 5], c: [3, 6]}<td>two rows, since equal lists are columns
 *   <tr><td>{@code a: [[1, 2, 3], [4, 5, 6]]}<td>two rows
 *   <tr><td>{@code a: [1, 2], b: [3, 4, 5, 6]}<td>an error
 * </table>
 */
final class TensorRows {
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** Has no comma, which is a decimal point in some places and separates thousands in others. */
  private static final Pattern NUMBER =
      Pattern.compile("[+-]?(\\d{1,30}(\\.\\d{0,30})?|\\.\\d{1,30})(e[+-]?\\d{1,3})?");

  private final TensorMetadata input;
  private final List<Long> shape;
  private final List<Field> fields;
  private final ArrayNode data = NODES.arrayNode();

  private TensorRows(TensorMetadata input, List<Field> fields) {
    this.input = input;
    this.shape = input.getShapeList();
    this.fields = fields;
  }

  /** Returns the input with its name, datatype, shape and data. */
  static ObjectNode toTensor(TensorMetadata input, List<Field> fields) throws MalformedException {
    return new TensorRows(input, fields).build();
  }

  /** Reads a text that is a number, or the state of a switch. */
  static Optional<JsonNode> number(String text) {
    String word = text.strip().toLowerCase(Locale.ROOT);
    return switch (word) {
      case "true", "on" -> Optional.of(NODES.numberNode(1));
      case "false", "off" -> Optional.of(NODES.numberNode(0));
      default -> {
        if (!NUMBER.matcher(word).matches()) {
          yield Optional.empty();
        }
        BigDecimal value = new BigDecimal(word);
        yield Optional.of(
            value.scale() == 0
                ? NODES.numberNode(value.toBigInteger())
                : NODES.numberNode(value.doubleValue()));
      }
    };
  }

  private ObjectNode build() throws MalformedException {
    int readings = fields.get(0).value().size();
    boolean equalLists =
        readings > 0
            && fields.stream()
                .allMatch(field -> field.value().isArray() && field.value().size() == readings);
    boolean listed = fields.stream().allMatch(Field::column);
    long width = fields.stream().mapToLong(field -> count(field.value().path(0))).sum();
    boolean columns = equalLists && (listed || (fields.size() > 1 && width == fromEnd(1)));
    if (columns
        && !listed
        && readings > 1
        && width == readings
        && shape.size() > 2
        && fromEnd(2) == width) {
      throw unclear("they could be its rows or its columns");
    }
    if (columns) {
      addReadings(readings, width);
    } else {
      addInOrder();
    }
    ObjectNode tensor =
        NODES.objectNode().put("name", input.getName()).put("datatype", input.getDatatype());
    List<Long> actual = shapeOf(data.size());
    if (columns && fromEnd(1) == -1 && shape.size() > 1 && fromEnd(2) == -1) {
      actual.set(shape.size() - 2, (long) readings);
      actual.set(shape.size() - 1, width);
    }
    actual.forEach(tensor.putArray("shape")::add);
    return tensor.set("data", data);
  }

  private void addReadings(int readings, long width) throws MalformedException {
    boolean open = fromEnd(1) == -1 && (width == 1 || fromEnd(2) == -1);
    if (!open && !isTrailingSize(width) && readings * width != sampleSize()) {
      throw unclear("each reading has " + width + " values");
    }
    for (int row = 0; row < readings; row++) {
      for (Field field : fields) {
        JsonNode value = field.value().path(row);
        if (count(value) != count(field.value().path(0))) {
          throw unclear("the readings differ in length");
        }
        add(field, value);
      }
    }
  }

  /** Several fields must make one sample. A single list may have several, if its nesting agrees. */
  private void addInOrder() throws MalformedException {
    for (Field field : fields) {
      add(field, field.value());
    }
    JsonNode first = fields.get(0).value();
    boolean nested = first.path(0).isArray();
    if (fields.size() > 1
        && fields.stream().anyMatch(Field::column)
        && data.size() != sampleSize()) {
      throw unclear("only some are from a list of readings");
    }
    if (data.size() <= sampleSize() || fromEnd(1) == -1) {
      return;
    }
    if (fields.size() == 1 && nested) {
      long width = count(first.path(0));
      if (!first.valueStream().allMatch(row -> count(row) == width)
          || (!isTrailingSize(width) && width % sampleSize() != 0)) {
        throw unclear("its first inner list has " + width + " values");
      }
    } else if (fields.size() > 1 && fields.stream().anyMatch(field -> field.value().isArray())) {
      throw unclear("they have " + data.size() + " values in lists that are not its columns");
    }
  }

  private void add(Field field, JsonNode value) throws MalformedException {
    if (value.isArray()) {
      for (JsonNode element : value) {
        add(field, element);
      }
      return;
    }
    if (input.getDatatype().equals("BYTES") && value.isValueNode() && !value.isNull()) {
      data.add(value.asText());
      return;
    }
    JsonNode number = value.isNumber() ? value : number(value.asText()).orElse(null);
    boolean flag = input.getDatatype().equals("BOOL");
    if (number == null || (flag && number.asDouble() != 0 && number.asDouble() != 1)) {
      throw new MalformedException(
          "field '%s' is %s, but the model needs %s"
              .formatted(
                  field.name(),
                  value.isObject()
                      ? "an object"
                      : value.isTextual() ? Excerpt.of(value.asText()) : value.asText(),
                  input.getDatatype().equals("BYTES")
                      ? "a text"
                      : flag ? "true or false" : "a number such as 21.5"));
    }
    data.add(flag ? NODES.booleanNode(number.asDouble() == 1) : number);
  }

  private static long count(JsonNode value) {
    return value.isArray() ? value.valueStream().mapToLong(TensorRows::count).sum() : 1;
  }

  /** Returns a dimension, counted from 1 for the last; 0 if the input has fewer. */
  private long fromEnd(int position) {
    return position <= shape.size() ? shape.get(shape.size() - position) : 0;
  }

  /** Returns the number of values if each dimension that varies is 1. */
  private long sampleSize() {
    return Math.max(1, shape.stream().reduce(1L, (a, b) -> a * Math.abs(b)));
  }

  /** True if some last dimensions of the input hold exactly this many values. */
  private boolean isTrailingSize(long values) {
    long size = 1;
    for (int position = 1; fromEnd(position) > 0; position++) {
      size *= fromEnd(position);
      if (size == values) {
        return true;
      }
    }
    return false;
  }

  /** The last dimension that varies takes the elements, and the others that vary are 1. */
  private List<Long> shapeOf(int elements) {
    List<Long> actual = new ArrayList<>(shape);
    actual.replaceAll(Math::abs);
    if (shape.contains(-1L)) {
      actual.set(shape.lastIndexOf(-1L), Math.max(1, elements / sampleSize()));
    }
    return actual;
  }

  private MalformedException unclear(String why) {
    return new MalformedException(
        "the fields %s do not fit input '%s' of the shape %s: %s; send one reading, a list of readings, or equal lists"
            .formatted(fields.stream().map(Field::name).toList(), input.getName(), shape, why));
  }
}
