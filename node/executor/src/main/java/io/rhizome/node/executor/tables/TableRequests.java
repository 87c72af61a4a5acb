// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Makes a model's inputs of a table as clients have it: one matrix of any name, or a tensor for
 * each column, in any numeric type. Thread-safe.
 */
public final class TableRequests {
  /** A copy can be eight times as large as its request. This bounds it to 64 MiB. */
  private static final int MAX_COPIED_NUMBERS = 8 << 20;

  private final TableSchema schema;
  private final List<TensorSpec> inputs;

  /** The positions of each input's columns in the schema. */
  private final List<List<Integer>> positions;

  /** A column of the request: every {@code stride}th element of a tensor, from {@code first} on. */
  private record Source(Tensor tensor, int first, int stride) {
    int rows() {
      return Math.toIntExact(tensor.shape().get(0));
    }
  }

  /** Throws {@link IllegalArgumentException} if the inputs are not those of the schema. */
  public TableRequests(TableSchema schema, List<TensorSpec> inputs) {
    this.schema = schema;
    this.inputs = inputs;
    List<String> names = schema.columns().stream().map(TableColumn::name).toList();
    positions =
        schema.matrix()
            ? List.of(IntStream.range(0, names.size()).boxed().toList())
            : inputs.stream().map(input -> List.of(names.indexOf(input.name()))).toList();
    if (positions.size() != inputs.size() || positions.contains(List.of(-1))) {
      throw new IllegalArgumentException(
          "%s does not describe the inputs %s".formatted(TableSchema.FILE, inputs));
    }
  }

  /**
   * Returns the model's inputs in its order. {@code INVALID_ARGUMENT} names the row and the column
   * of a value that the original refuses.
   */
  public List<Tensor> toInputs(List<Tensor> given) throws InferenceException {
    Map<String, Tensor> byName = new HashMap<>();
    long numbers = 0;
    for (Tensor tensor : given) {
      Tensors.requireWellFormed(tensor);
      if (byName.put(tensor.name(), tensor) != null) {
        throw invalid("input '%.64s' is given twice".formatted(tensor.name()));
      }
      numbers +=
          tensor.datatype() == Datatype.BYTES || tensor.datatype() == Datatype.FP64
              ? 0
              : Tensors.elements(tensor.shape());
    }
    if (numbers > MAX_COPIED_NUMBERS) {
      throw invalid(
          "the request has %d numbers that are not FP64; send at most %d"
              .formatted(numbers, MAX_COPIED_NUMBERS));
    }
    given.forEach(tensor -> byName.putIfAbsent(TableSchema.looseName(tensor.name()), tensor));
    boolean whole = given.size() == 1 && isWholeTable(given.get(0));
    List<Tensor> fitted = new ArrayList<>();
    for (int i = 0; i < inputs.size(); i++) {
      List<TableColumn> columns = new ArrayList<>();
      List<Source> sources = new ArrayList<>();
      for (int position : positions.get(i)) {
        TableColumn column = schema.columns().get(position);
        columns.add(column);
        sources.add(
            whole
                ? new Source(given.get(0), position, schema.columns().size())
                : find(column, byName));
      }
      fitted.add(
          inputs.get(i).datatype() == Datatype.BYTES
              ? texts(columns.get(0), sources.get(0))
              : numbers(inputs.get(i), columns, sources));
    }
    return Tensors.inputs(inputs, fitted);
  }

  /** Returns a bound on the memory that {@link #toInputs} takes. Does not validate the request. */
  public long copiedBytes(List<Tensor> given) {
    long bytes = 0;
    for (Tensor tensor : given) {
      long size = tensor.data().remaining();
      // A small letter can be longer than its capital.
      bytes +=
          tensor.datatype() == Datatype.BYTES
              ? 2 * size
              : size / tensor.datatype().elementBytes() * Long.BYTES;
    }
    return schema.matrix() && given.size() == 1 && given.get(0).datatype() == Datatype.FP64
        ? 0
        : bytes;
  }

  private boolean isWholeTable(Tensor only) throws InferenceException {
    int width = schema.columns().size();
    if (schema.matrix() && !hasWidth(only, width)) {
      throw invalid(
          "input '%.64s': expected shape [-1, %d], got %.64s"
              .formatted(only.name(), width, only.shape()));
    }
    return hasWidth(only, width)
        && (width == 1 || schema.matrix() || only.datatype() != Datatype.BYTES);
  }

  private static boolean hasWidth(Tensor tensor, int width) {
    List<Long> shape = tensor.shape();
    return shape.size() == 2 ? shape.get(1) == width : shape.size() == 1 && width == 1;
  }

  private static Source find(TableColumn column, Map<String, Tensor> byName)
      throws InferenceException {
    Tensor tensor = byName.get(column.name());
    if (tensor == null) {
      throw invalid(
          "input '%s' is missing; send an input for each column of the model"
              .formatted(column.name()));
    }
    if (!hasWidth(tensor, 1)) {
      throw invalid(
          "input '%s': expected shape [-1, 1], got %.64s".formatted(column.name(), tensor.shape()));
    }
    return new Source(tensor, 0, 1);
  }

  private static Tensor texts(TableColumn column, Source source) throws InferenceException {
    Tensor given = source.tensor();
    if (given.datatype() != Datatype.BYTES) {
      throw invalid(
          "input '%s': expected datatype BYTES, got %s".formatted(column.name(), given.datatype()));
    }
    ByteBuffer rest = given.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    for (int row = 0; rest.hasRemaining(); row++) {
      column.checkText(ByteStrings.next(rest), row);
    }
    Tensor texts =
        new Tensor(column.name(), Datatype.BYTES, List.of((long) source.rows(), 1L), given.data());
    return column.foldsCase() ? SpecialCapitals.lower(texts) : texts;
  }

  private static Tensor numbers(TensorSpec input, List<TableColumn> columns, List<Source> sources)
      throws InferenceException {
    Source first = sources.get(0);
    int rows = first.rows();
    int width = columns.size();
    List<TensorNumbers> values = new ArrayList<>();
    for (Source source : sources) {
      Tensor tensor = source.tensor();
      if (tensor.datatype() == Datatype.BYTES || source.rows() != rows) {
        throw invalid(
            "input '%.64s': expected %d rows of numbers, got %d of %s"
                .formatted(tensor.name(), rows, source.rows(), tensor.datatype()));
      }
      values.add(
          source.first() > 0 && !values.isEmpty() ? values.get(0) : TensorNumbers.of(tensor));
    }
    boolean fits = first.stride() == width && first.tensor().datatype() == input.datatype();
    if (fits && input.datatype() == Datatype.FP64) {
      checkMatrix(first.tensor().data(), columns, rows);
      return new Tensor(
          input.name(),
          input.datatype(),
          List.of((long) rows, (long) width),
          first.tensor().data());
    }
    ByteBuffer data =
        fits
            ? first.tensor().data()
            : ByteBuffer.allocate(rows * width * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int row = 0; row < rows; row++) {
      for (int i = 0; i < width; i++) {
        Number value = values.get(i).get(sources.get(i).first() + row * sources.get(i).stride());
        long bits =
            input.datatype() == Datatype.INT64
                ? id(columns.get(i), value, row)
                : Double.doubleToRawLongBits(real(columns.get(i), value, row));
        if (!fits) {
          data.putLong((row * width + i) * Long.BYTES, bits);
        }
      }
    }
    return new Tensor(input.name(), input.datatype(), List.of((long) rows, (long) width), data);
  }

  /** Checks a matrix that needs no conversion, without boxing each of its numbers. */
  private static void checkMatrix(ByteBuffer data, List<TableColumn> columns, int rows)
      throws InferenceException {
    ByteBuffer numbers = data.slice().order(ByteOrder.LITTLE_ENDIAN);
    TableColumn[] each = columns.toArray(TableColumn[]::new);
    for (int row = 0; row < rows; row++) {
      for (TableColumn column : each) {
        column.checkNumber(numbers.getDouble(), row);
      }
    }
  }

  private static double real(TableColumn column, Number value, int row) throws InferenceException {
    double real = value instanceof Float narrow ? column.widen(narrow, row) : value.doubleValue();
    column.checkNumber(real, row);
    return real;
  }

  private static long id(TableColumn column, Number value, int row) throws InferenceException {
    boolean exact =
        value instanceof Long || (value instanceof BigInteger big && big.bitLength() < Long.SIZE);
    long id = exact ? value.longValue() : roundedId(column, value, row);
    column.checkId(id, row);
    return id;
  }

  /** Returns the only known id that rounds to a floating-point number. */
  private static long roundedId(TableColumn column, Number value, int row)
      throws InferenceException {
    double real = value.doubleValue();

    long id = value.longValue();
    List<Long> near =
        TableColumn.roundingAlike(
            column.ids(),
            id,
            known -> (value instanceof Float ? known.floatValue() : known.doubleValue()) == real);
    if (real != (double) id || near.size() > 1) {
      throw column.refusal(row, value + " does not tell which id is meant; send it as INT64");
    }
    return near.isEmpty() ? id : near.get(0);
  }

  private static InferenceException invalid(String message) {
    return new InferenceException(Code.INVALID_ARGUMENT, message);
  }
}
