// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferRequestedOutputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.store.Datatype;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a response body in pieces: the protocol's JSON, followed by the binary outputs. JSON is
 * several times larger than the tensors, so only one piece is in memory at a time.
 */
public final class InferResponseWriter {
  /** The approximate size of every piece but the last. */
  public static final int PIECE_BYTES = 64 << 10;

  /** Has its own printer of real numbers, because that of Java 17 is slow. */
  static final JsonFactory JSON =
      JsonFactory.builder().enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER).build();

  private static final int FIRST_BYTES = 512;
  private static final int ELEMENTS_A_STEP = 256;

  /** Longer byte strings are written in parts. */
  private static final int TEXT_PART_BYTES = 16 << 10;

  private final ModelInferResponse response;
  private final OutputForms forms;
  private final List<ByteString> binaries;
  private final ByteArrayOutputStream out;
  private final JsonGenerator json;
  private long earlierBytes;
  private long jsonBytes = -1;

  /** The index of the next output. {@code data} holds the rest of the current output. */
  private int nextOutput;

  private @Nullable ByteBuffer data;
  private Datatype datatype = Datatype.BYTES;
  private int textLeft;

  private int nextBinary;
  private int binaryOffset;

  /**
   * A complete response body.
   *
   * @param bytes the whole body
   * @param jsonBytes the length of the JSON, which binary tensors may follow
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or hashed.
  public record Body(byte[] bytes, int jsonBytes, boolean binary) {}

  /**
   * Creates a writer.
   *
   * @throws MalformedException if an output has no JSON form and was not requested as binary
   * @throws IOException if the response is malformed
   */
  public InferResponseWriter(ModelInferResponse response, OutputForms forms)
      throws IOException, MalformedException {
    this(response, forms, -1);
  }

  /** Creates a writer for a job result, whose first field is the item number. */
  public InferResponseWriter(ModelInferResponse response, OutputForms forms, int item)
      throws IOException, MalformedException {
    this(checked(response, forms), forms, new ByteArrayOutputStream(FIRST_BYTES));
    if (item >= 0) {
      json.writeNumberField("item", item);
    }
    json.writeStringField("model_name", response.getModelName());
    json.writeStringField("model_version", response.getModelVersion());
    beginTensors("outputs");
  }

  /** Creates a writer for a request, whose inputs are given as the outputs of {@code tensors}. */
  InferResponseWriter(
      ModelInferResponse tensors, OutputForms forms, List<InferRequestedOutputTensor> requested)
      throws IOException {
    this(tensors, forms, new ByteArrayOutputStream(FIRST_BYTES));
    if (!requested.isEmpty()) {
      json.writeArrayFieldStart("outputs");
      for (InferRequestedOutputTensor output : requested) {
        json.writeStartObject();
        json.writeStringField("name", output.getName());
        parameters(output.getParametersMap());
        json.writeEndObject();
      }
      json.writeEndArray();
    }
    beginTensors("inputs");
  }

  private InferResponseWriter(
      ModelInferResponse response, OutputForms forms, ByteArrayOutputStream out)
      throws IOException {
    this.response = response;
    this.forms = forms;
    this.binaries = forms.binaries(response);
    this.out = out;
    this.json = JSON.createGenerator(out);
    json.writeStartObject();
  }

  private static ModelInferResponse checked(ModelInferResponse response, OutputForms forms)
      throws IOException, MalformedException {
    JsonForm.check(response, forms);
    return response;
  }

  private void beginTensors(String field) throws IOException {
    if (!response.getId().isEmpty()) {
      json.writeStringField("id", response.getId());
    }
    parameters(response.getParametersMap());
    json.writeArrayFieldStart(field);
  }

  /** The length of the JSON, once the body has ended. */
  long writtenJsonBytes() {
    return jsonBytes;
  }

  /** Writes all of a small answer. */
  public static Body write(ModelInferResponse response, OutputForms forms)
      throws IOException, MalformedException {
    InferResponseWriter writer = new InferResponseWriter(response, forms);
    byte[] first = writer.next();
    ByteArrayOutputStream all = new ByteArrayOutputStream(first.length);
    for (byte[] piece = first; piece.length > 0; piece = writer.next()) {
      all.writeBytes(piece);
    }
    return new Body(all.toByteArray(), (int) writer.jsonBytes, !writer.binaries.isEmpty());
  }

  /** Counts a body's bytes of JSON by writing it without keeping it. */
  public static long jsonBytes(ModelInferResponse response, OutputForms forms)
      throws IOException, MalformedException {
    InferResponseWriter writer = new InferResponseWriter(response, forms);
    while (writer.jsonBytes < 0) {
      var _ = writer.next();
    }
    return writer.jsonBytes;
  }

  /** The next piece; empty when the body has ended. */
  public byte[] next() throws IOException {
    earlierBytes += out.size();
    out.reset();
    boolean more = true;
    while (more && out.size() < PIECE_BYTES) {
      more = step();
    }
    return out.toByteArray();
  }

  /** Writes the next part. Returns false at the end of the body. */
  private boolean step() throws IOException {
    if (data != null) {
      elements(data);
    } else if (nextOutput < response.getOutputsCount()) {
      beginOutput();
    } else if (jsonBytes < 0) {
      json.writeEndArray();
      json.writeEndObject();
      json.close();
      jsonBytes = earlierBytes + out.size();
    } else if (nextBinary < binaries.size()) {
      binary(binaries.get(nextBinary));
    } else {
      return false;
    }
    return true;
  }

  private void binary(ByteString tensor) throws IOException {
    int end = Math.min(tensor.size(), binaryOffset + PIECE_BYTES);
    tensor.substring(binaryOffset, end).writeTo(out);
    binaryOffset = end;
    if (end == tensor.size()) {
      binaryOffset = 0;
      nextBinary++;
    }
  }

  private void parameters(Map<String, InferParameter> parameters) throws IOException {
    if (parameters.isEmpty()) {
      return;
    }
    json.writeObjectFieldStart("parameters");
    for (Map.Entry<String, InferParameter> entry : new TreeMap<>(parameters).entrySet()) {
      InferParameter value = entry.getValue();
      switch (value.getParameterChoiceCase()) {
        case BOOL_PARAM -> json.writeBooleanField(entry.getKey(), value.getBoolParam());
        case INT64_PARAM -> json.writeNumberField(entry.getKey(), value.getInt64Param());
        case STRING_PARAM -> json.writeStringField(entry.getKey(), value.getStringParam());
        case DOUBLE_PARAM -> json.writeNumberField(entry.getKey(), value.getDoubleParam());
        case UINT64_PARAM ->
            json.writeNumberField(
                entry.getKey(), new BigInteger(Long.toUnsignedString(value.getUint64Param())));
        case PARAMETERCHOICE_NOT_SET -> json.writeNullField(entry.getKey());
      }
    }
    json.writeEndObject();
  }

  private void beginOutput() throws IOException {
    InferOutputTensor output = response.getOutputs(nextOutput);
    ByteString raw = response.getRawOutputContents(nextOutput);
    boolean binary = forms.binary(output.getName());
    nextOutput++;
    json.writeStartObject();
    json.writeStringField("name", output.getName());
    json.writeStringField("datatype", output.getDatatype());
    json.writeArrayFieldStart("shape");
    for (long dimension : output.getShapeList()) {
      json.writeNumber(dimension);
    }
    json.writeEndArray();
    Map<String, InferParameter> parameters = new TreeMap<>(output.getParametersMap());
    if (binary) {
      parameters.put(
          "binary_data_size", InferParameter.newBuilder().setInt64Param(raw.size()).build());
    }
    parameters(parameters);
    if (binary) {
      json.writeEndObject();
    } else {
      json.writeArrayFieldStart("data");
      datatype = Datatype.valueOf(output.getDatatype());
      data = raw.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    }
  }

  /** Writes some elements of the output that was begun, or its end. */
  private void elements(ByteBuffer left) throws IOException {
    for (int i = 0; i < ELEMENTS_A_STEP && (left.hasRemaining() || textLeft > 0); i++) {
      if (textLeft > 0) {
        textPart(left);
        return;
      }
      element(left);
    }
    if (!left.hasRemaining()) {
      data = null;
      json.writeEndArray();
      json.writeEndObject();
    }
  }

  private void element(ByteBuffer left) throws IOException {
    switch (datatype) {
      case BOOL -> json.writeBoolean(left.get() != 0);
      case INT8 -> json.writeNumber(left.get());
      case INT16 -> json.writeNumber(left.getShort());
      case INT32 -> json.writeNumber(left.getInt());
      case INT64 -> json.writeNumber(left.getLong());
      case UINT8 -> json.writeNumber(Byte.toUnsignedInt(left.get()));
      case UINT16 -> json.writeNumber(Short.toUnsignedInt(left.getShort()));
      case UINT32 -> json.writeNumber(Integer.toUnsignedLong(left.getInt()));
      case UINT64 -> json.writeNumber(new BigInteger(Long.toUnsignedString(left.getLong())));
      case FP16 -> json.writeNumber(SmallFloat.FP16.decode(left.getShort()));
      case BF16 -> json.writeNumber(SmallFloat.BF16.decode(left.getShort()));
      case FP32 -> json.writeNumber(left.getFloat());
      case FP64 -> json.writeNumber(left.getDouble());
      case BYTES -> text(left);
    }
  }

  private void text(ByteBuffer left) throws IOException {
    int length = left.getInt();
    if (length <= TEXT_PART_BYTES) {
      json.writeString(utf8(left, length));
    } else {
      json.writeRawValue("\"");
      textLeft = length;
    }
  }

  private void textPart(ByteBuffer left) throws IOException {
    int length = Math.min(textLeft, TEXT_PART_BYTES);
    // A character has up to four bytes; all but the first begin with the bits 10.
    while (length < textLeft && (left.get(left.position() + length) & 0xc0) == 0x80) {
      length--;
    }
    char[] quoted = JsonStringEncoder.getInstance().quoteAsString(utf8(left, length));
    json.writeRaw(quoted, 0, quoted.length);
    textLeft -= length;
    if (textLeft == 0) {
      json.writeRaw('"');
    }
  }

  private static String utf8(ByteBuffer from, int length) {
    byte[] text = new byte[length];
    from.get(text);
    return new String(text, StandardCharsets.UTF_8);
  }
}
