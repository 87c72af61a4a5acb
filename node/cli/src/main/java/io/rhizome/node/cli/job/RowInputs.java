// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.store.Datatype;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Makes the request for one row of a table: a column for each input, or several for one matrix. */
final class RowInputs {
  /** The parameter by which MLServer decodes a request and its inputs. */
  private static final String CONTENT_TYPE = "content_type";

  private static final int MAX_BYTES_PER_CHAR = 3;

  private final SavedTable table;
  private final SavedNumbers numbers;
  private final List<Input> inputs = new ArrayList<>();

  /** The request of each row, without its data. */
  private final ModelInferRequest emptyRequest;

  /** The start of a message about each column. */
  private final List<String> subjects;

  /** True if only the conversion of each row can tell whether the model takes it. */
  private boolean hasDoubt;

  /** One warning for each text column with a cell such as NA, which may be a category or none. */
  private final Map<Integer, String> warningsByColumn = new TreeMap<>();

  private final Map<Integer, UnknownCategories> unknownByColumn = new TreeMap<>();

  private record Input(String datatype, List<Integer> columns) {}

  /** Finds the columns of each input. */
  RowInputs(SavedTable table, ModelMetadataResponse model, ModelColumns taken) {
    List<String> names = taken.names();
    this.table = table;
    this.numbers = new SavedNumbers(table.name(), table.separator());
    this.subjects =
        table.columns().stream().map(name -> "column " + Excerpt.of(name) + ":").toList();
    ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
    for (TensorMetadata input : model.getInputsList()) {
      List<Integer> columns;
      if (model.getInputsCount() > 1
          || (width(input) == 1
              && table.columns().stream()
                  .map(RowInputs::loose)
                  .anyMatch(loose(input.getName())::equals))) {
        columns = List.of(indexOf(input.getName()));
      } else if (names.isEmpty()) {
        columns = IntStream.range(0, table.columns().size()).boxed().toList();
      } else {
        columns = names.stream().map(this::indexOf).toList();
      }
      if (width(input) != columns.size() && !input.getShapeList().equals(List.of(-1L, -1L))) {
        throw new ConfigException(
            "%s: has %d columns for input '%s' of model '%s', which has the shape %s; name its columns in order with --columns"
                .formatted(
                    table.name(),
                    columns.size(),
                    input.getName(),
                    model.getName(),
                    input.getShapeList()));
      }
      inputs.add(new Input(input.getDatatype(), columns));
      describe(input, columns.size(), request);
      hasDoubt |= !Set.of("BYTES", "FP32", "FP64").contains(input.getDatatype());
      Set<String> known = taken.categories().get(input.getName());
      if (known != null) {
        unknownByColumn.put(columns.get(0), new UnknownCategories(known));
      }
    }
    this.emptyRequest = request.build();
  }

  private static void describe(
      TensorMetadata input, int columns, ModelInferRequest.Builder request) {
    var tensor =
        request
            .addInputsBuilder()
            .setName(input.getName())
            .setDatatype(input.getDatatype())
            .putAllParameters(input.getParametersMap())
            .addShape(1);
    input.getShapeList().stream()
        .skip(1)
        .forEach(size -> tensor.addShape(size == -1 ? columns : size));
    if (input.containsParameters(CONTENT_TYPE)) {
      request.putParameters(CONTENT_TYPE, text("pd"));
    }
  }

  /**
   * Gives an attached model without declared inputs the named columns, as MLServer takes a
   * DataFrame.
   */
  static ModelMetadataResponse declare(
      ModelMetadataResponse model, List<String> names, TextRows rows) throws IOException {
    Set<String> texts = new HashSet<>();
    try (TextRows.Cursor cursor = rows.open()) {
      for (TextRows.Row row = cursor.next(); row != null; row = cursor.next()) {
        for (int i = 0; i < row.cells().size(); i++) {
          String cell = row.cells().get(i).strip();
          if (!SavedTable.isValue(cell)) {
            texts.add(loose(rows.columns().get(i)));
          }
        }
      }
    }
    ModelMetadataResponse.Builder declared = model.toBuilder();
    for (String name : names) {
      boolean isText = texts.contains(loose(name));
      declared
          .addInputsBuilder()
          .setName(name)
          .setDatatype(isText ? "BYTES" : "FP64")
          .addShape(-1)
          .putParameters(CONTENT_TYPE, text(isText ? "str" : "np"));
    }
    return declared.build();
  }

  private static InferParameter text(String value) {
    return InferParameter.newBuilder().setStringParam(value).build();
  }

  /** Returns whether an input takes several columns, so that their order matters. */
  boolean hasMatrix() {
    return inputs.stream().anyMatch(input -> input.columns().size() > 1);
  }

  private static long width(TensorMetadata input) {
    return input.getShapeList().stream().skip(1).reduce(1L, (product, size) -> product * size);
  }

  /** LightGBM writes the spaces of a name as underscores. */
  private static String loose(String name) {
    return SavedTable.folded(name).replace(' ', '_');
  }

  private int indexOf(String name) {
    List<String> columns = table.columns();
    boolean exact = columns.contains(name);
    List<String> known = exact ? columns : columns.stream().map(RowInputs::loose).toList();
    String wanted = exact ? name : loose(name);
    if (Collections.frequency(known, wanted) != 1) {
      throw new ConfigException(
          "%s: needs one column named %s for the model; its header has %s"
              .formatted(
                  table.name(),
                  Excerpt.of(name),
                  columns.stream().limit(12).map(Excerpt::of).toList()));
    }
    return known.indexOf(wanted);
  }

  /**
   * Learns whether the table has decimal points or commas. Must see all rows before the first
   * request.
   */
  void observe(TextRows.Row row) {
    if (row.text().indexOf('`') >= 0 && String.join("", row.cells()).strip().equals("```")) {
      // It would pass for a row whose values are missing.
      throw new ConfigException(
          "%s:%d: is the end of a code block, and no row; delete the line"
              .formatted(table.name(), row.line()));
    }
    unknownByColumn.forEach(
        (column, unknown) -> unknown.observe(row.cells().get(column), row.line()));
    for (Input input : inputs) {
      boolean ofTexts = input.datatype().equals(Datatype.BYTES.name());
      for (int column : input.columns()) {
        String cell = row.cells().get(column);
        if (ofTexts) {
          observeText(row, column);
        } else if (!numbers.observe(cell)) {
          hasDoubt |= !SavedNumbers.isMissing(cell) && !isTruth(cell);
        }
      }
    }
  }

  /** Returns false if {@link #toRequest} surely takes each row that was observed. */
  boolean mayRefuseRows() {
    return hasDoubt || !numbers.areAllClear();
  }

  private void observeText(TextRows.Row row, int column) {
    String cell = row.cells().get(column);
    if (!cell.isEmpty() && !warningsByColumn.containsKey(column) && SavedNumbers.isMissing(cell)) {
      warningsByColumn.put(
          column,
          "warning: %s:%d: column %s: the model gets %s as a text; if it means a missing value, leave such cells empty"
              .formatted(
                  table.name(),
                  row.line(),
                  Excerpt.of(table.columns().get(column)),
                  Excerpt.of(cell)));
    }
  }

  /** Returns the warnings about the rows that were observed. */
  List<String> warnings() {
    List<String> all = new ArrayList<>(warningsByColumn.values());
    unknownByColumn.forEach((column, unknown) ->
        unknown.warning(table.name(), table.columns().get(column)).ifPresent(all::add));
    return all;
  }

  /**
   * Returns a row's request. Throws {@link ConfigException} for a cell that the model cannot take.
   */
  ModelInferRequest.Builder toRequest(TextRows.Row row) {
    ModelInferRequest.Builder request = emptyRequest.toBuilder();
    for (Input input : inputs) {
      ByteBuffer data = ByteBuffer.allocate(mostBytes(input, row)).order(ByteOrder.LITTLE_ENDIAN);
      for (int column : input.columns()) {
        add(data, input.datatype(), row, column);
      }
      request.addRawInputContents(ByteString.copyFrom(data.array(), 0, data.position()));
    }
    return request;
  }

  private static int mostBytes(Input input, TextRows.Row row) {
    int bytes = Long.BYTES * input.columns().size();
    if (input.datatype().equals(Datatype.BYTES.name())) {
      for (int column : input.columns()) {
        bytes += MAX_BYTES_PER_CHAR * row.cells().get(column).length();
      }
    }
    return bytes;
  }

  private void add(ByteBuffer data, String datatype, TextRows.Row row, int column) {
    switch (datatype) {
      case "BYTES" -> {
        byte[] text = row.cells().get(column).getBytes(StandardCharsets.UTF_8);
        data.putInt(text.length).put(text);
      }
      case "FP32" -> data.putFloat((float) number(row, column));
      case "FP64" -> data.putDouble(number(row, column));
      case "INT64" -> data.putLong(id(row, column));
      case "INT32" -> data.putInt((int) whole(row, column, Integer.MAX_VALUE));
      case "BOOL" -> data.put((byte) (whole(row, column, 1) == 0 ? 0 : 1));
      default ->
          throw new ConfigException(
              "a table cannot fill an input of %s; pass one JSON request on each line"
                  .formatted(datatype));
    }
  }

  private static boolean isTruth(String cell) {
    return cell.equalsIgnoreCase("true") || cell.equalsIgnoreCase("false");
  }

  private double number(TextRows.Row row, int column) {
    String cell = row.cells().get(column);
    if (isTruth(cell)) {
      return cell.equalsIgnoreCase("true") ? 1 : 0;
    }
    return SavedNumbers.isMissing(cell)
        ? Double.NaN
        : numbers.parse(cell, row.line(), subjects.get(column));
  }

  /** Plain digits keep all 64 bits. Any other spelling passes through FP64. */
  private long id(TextRows.Row row, int column) {
    try {
      return Long.parseLong(row.cells().get(column).strip());
    } catch (NumberFormatException otherSpelling) {
      return whole(row, column, 1L << 53);
    }
  }

  private long whole(TextRows.Row row, int column, long largest) {
    double value = number(row, column);
    if (value != Math.rint(value) || Math.abs(value) > (double) largest) {
      throw new ConfigException(
          "%s:%d: column %s: %s is not a whole number up to %d"
              .formatted(
                  table.name(),
                  row.line(),
                  Excerpt.of(table.columns().get(column)),
                  Excerpt.of(row.cells().get(column)),
                  largest));
    }
    return (long) value;
  }
}
