// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.store.Datatype;
import io.rhizome.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Converts gRPC messages for attached servers of the Open Inference Protocol, which get REST. */
public final class OpenInferenceJson {
  /** The header with the length of the JSON before binary tensor data. */
  public static final String JSON_BYTES = "inference-header-content-length";

  private OpenInferenceJson() {}

  /**
   * Converts an encoded {@code ModelInferRequest}. Only inputs without a JSON form are sent as
   * binary data, because not every server has that extension.
   */
  public static EngineRequest request(
      String model, byte[] message, int maxBytes, InFlightBytes.Hold hold)
      throws IOException, MalformedException, RefusedException {
    ModelInferRequest request = InferenceCodec.parse(message);
    List<Tensor> inputs = InferenceCodec.decode(request).inputs();
    ModelInferResponse.Builder tensors =
        ModelInferResponse.newBuilder()
            .setId(request.getId())
            .putAllParameters(request.getParametersMap())
            .putParameters(
                "binary_data_output", InferParameter.newBuilder().setBoolParam(true).build());
    SortedMap<String, Boolean> binary = new TreeMap<>();
    for (int i = 0; i < inputs.size(); i++) {
      Tensor input = inputs.get(i);
      ByteString raw = UnsafeByteOperations.unsafeWrap(input.data());
      tensors
          .addRawOutputContents(raw)
          .addOutputsBuilder()
          .setName(input.name())
          .setDatatype(input.datatype().name())
          .addAllShape(input.shape())
          .putAllParameters(request.getInputs(i).getParametersMap());
      binary.put(input.name(), !hasJsonForm(input.name(), input.datatype(), raw));
    }
    InferResponseWriter writer =
        new InferResponseWriter(
            tensors.build(), new OutputForms(false, binary), request.getOutputsList());
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    for (byte[] piece = writer.next(); piece.length > 0; piece = writer.next()) {
      if (piece.length > maxBytes - body.size()) {
        throw new SizeLimit(maxBytes, "request.maxBytes, as JSON for the engine").exceeded();
      }
      RefusedException.reserveOrThrow(hold, piece.length);
      body.writeBytes(piece);
    }
    Map<String, String> headers =
        binary.containsValue(true)
            ? Map.of(
                "content-type",
                "application/octet-stream",
                JSON_BYTES,
                Long.toString(writer.writtenJsonBytes()))
            : Map.of("content-type", "application/json");
    return new EngineRequest("POST", "/v2/models/" + model + "/infer", headers, body.toByteArray());
  }

  static boolean hasJsonForm(String input, Datatype datatype, ByteString raw)
      throws MalformedException {
    try {
      JsonForm.check(input, datatype.name(), raw);
      return datatype != Datatype.FP16 && datatype != Datatype.BF16;
    } catch (MalformedException notText) {
      return false;
    } catch (IOException e) {
      throw new MalformedException("input " + Excerpt.of(input) + " ends within an element", e);
    }
  }

  /** Parses the body of a server's inference response. */
  public static ModelInferResponse.Builder response(
      byte[] body, int jsonBytes, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    ModelInferRequest.Builder read =
        InferRequestReader.readResponse(body, jsonBytes, maxBytes, hold).request();
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder()
            .setModelVersion(read.getModelVersion())
            .putAllParameters(read.getParametersMap())
            .addAllRawOutputContents(read.getRawInputContentsList());
    for (InferInputTensor tensor : read.getInputsList()) {
      response
          .addOutputsBuilder()
          .setName(tensor.getName())
          .setDatatype(tensor.getDatatype())
          .addAllShape(tensor.getShapeList())
          .putAllParameters(tensor.getParametersMap());
    }
    return response;
  }
}
