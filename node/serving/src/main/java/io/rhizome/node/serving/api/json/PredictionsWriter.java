// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.store.Datatype;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response of KServe's first protocol, {@code {"predictions": [...]}}, in pieces. A
 * prediction is one row of the only output, or an object with a row of each output. A model of
 * tables gives only what its {@code predict} does, as KServe's server for scikit-learn would.
 */
public final class PredictionsWriter {
  private static final int PIECE_BYTES = 32 << 10;
  private static final Set<String> TABLE_OUTPUTS =
      Set.of("label", "output_label", "prediction", "variable");

  private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
  private final JsonGenerator json = InferResponseWriter.JSON.createGenerator(piece);
  private final List<Output> outputs = new ArrayList<>();
  private final long rows;
  private long row;
  private int current;

  /** Prepares a response. Throws {@link MalformedException} if it has no such form. */
  public PredictionsWriter(ModelInferResponse response) throws IOException, MalformedException {
    JsonForm.check(response, new OutputForms(false, new TreeMap<>()));
    boolean ofTable =
        response.getOutputsCount() > 0 && TABLE_OUTPUTS.contains(response.getOutputs(0).getName());
    rows =
        response.getOutputsCount() == 0
            ? 0
            : response.getOutputs(0).getShapeList().stream().findFirst().orElse(0L);
    for (int i = 0; i < (ofTable ? 1 : response.getOutputsCount()); i++) {
      InferOutputTensor output = response.getOutputs(i);
      if (output.getShapeCount() == 0
          || output.getShape(0) != rows
          || output.getShapeList().contains(0L)) {
        throw new MalformedException(
            "output '%s' has the shape %s, and so no row for each instance; call /v2/models/%s/infer"
                .formatted(output.getName(), output.getShapeList(), response.getModelName()));
      }
      List<Long> shape = output.getShapeList().subList(1, output.getShapeCount());
      outputs.add(
          new Output(
              output,
              ofTable && shape.equals(List.of(1L)) ? List.of() : shape,
              response.getRawOutputContents(i)));
    }
    json.writeStartObject();
    json.writeArrayFieldStart("predictions");
  }

  /** Returns the next piece of the body; it is empty after the end. */
  public byte[] next() throws IOException {
    while (row < rows && piece.size() < PIECE_BYTES) {
      writeElement();
    }
    if (row == rows) {
      json.close();
    }
    byte[] bytes = piece.toByteArray();
    piece.reset();
    return bytes;
  }

  private void writeElement() throws IOException {
    Output output = outputs.get(current);
    boolean named = outputs.size() > 1;
    if (named && output.isBetweenRows()) {
      if (current == 0) {
        json.writeStartObject();
      }
      json.writeFieldName(output.name);
    }
    output.writeNext();
    if (output.isBetweenRows() && ++current == outputs.size()) {
      current = 0;
      row++;
      if (named) {
        json.writeEndObject();
      }
    }
  }

  private final class Output {
    final String name;
    private final Datatype datatype;
    private final ByteBuffer data;
    private final @Nullable TensorNumbers numbers;

    /** The number of elements in a list at each depth of a row. */
    private final long[] listSizes;

    private int written;

    Output(InferOutputTensor tensor, List<Long> rowShape, ByteString raw) {
      name = tensor.getName();
      datatype = Datatype.valueOf(tensor.getDatatype());
      data = raw.asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
      numbers = datatype == Datatype.BYTES ? null : new TensorNumbers(datatype, data);
      listSizes =
          IntStream.range(0, rowShape.size())
              .mapToLong(depth -> Tensors.elements(rowShape.subList(depth, rowShape.size())))
              .toArray();
    }

    boolean isBetweenRows() {
      return listSizes.length == 0 || written % listSizes[0] == 0;
    }

    void writeNext() throws IOException {
      for (long size : listSizes) {
        if (written % size == 0) {
          json.writeStartArray();
        }
      }
      if (numbers == null) {
        json.writeString(StandardCharsets.UTF_8.decode(ByteStrings.next(data)).toString());
      } else if (datatype == Datatype.BOOL) {
        json.writeBoolean(numbers.get(written).longValue() != 0);
      } else if (Double.isFinite(numbers.get(written).doubleValue())) {
        json.writeNumber(numbers.get(written).toString());
      } else {
        json.writeString(numbers.get(written).toString());
      }
      written++;
      for (long size : listSizes) {
        if (written % size == 0) {
          json.writeEndArray();
        }
      }
    }
  }
}
