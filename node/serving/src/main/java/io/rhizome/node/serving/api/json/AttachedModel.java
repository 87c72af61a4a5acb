// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Base64;
import java.util.HashSet;
import java.util.Set;

/**
 * A model of an attached server of the Open Inference Protocol, as that describes it.
 *
 * @param typedInputs the inputs for which MLServer knows a {@code content_type}
 */
public record AttachedModel(ModelMetadataResponse metadata, Set<String> typedInputs) {
  private static final String CONTENT_TYPE = "content_type";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Parses the platform and the tensors in a server's model metadata. */
  public static AttachedModel parse(String name, byte[] body) throws IOException {
    JsonNode json = JSON.readTree(body);
    ModelMetadataResponse.Builder model =
        ModelMetadataResponse.newBuilder()
            .setName(name)
            .setPlatform(json.path("platform").asText(""));
    json.path("versions").forEach(version -> model.addVersions(version.asText()));
    if (model.getVersionsCount() == 0) {
      model.addVersions(Long.toString(EngineResidency.VERSION));
    }
    Set<String> typed = new HashSet<>();
    for (JsonNode input : json.path("inputs")) {
      describe(input, model.addInputsBuilder());
      if (input.path("parameters").hasNonNull(CONTENT_TYPE)) {
        typed.add(input.path("name").asText());
      }
    }
    json.path("outputs").forEach(tensor -> describe(tensor, model.addOutputsBuilder()));
    return new AttachedModel(model.build(), typed);
  }

  private static void describe(JsonNode json, ModelMetadataResponse.TensorMetadata.Builder tensor) {
    tensor.setName(json.path("name").asText()).setDatatype(json.path("datatype").asText());
    json.path("shape").forEach(dimension -> tensor.addShape(dimension.asLong()));
  }

  /** Returns whether an encoded request has byte strings that are no text, such as an image. */
  public static boolean hasFiles(byte[] message) throws MalformedException {
    ModelInferRequest request = InferenceCodec.parse(message);
    for (int i = 0; i < request.getInputsCount(); i++) {
      if (holdsFiles(request, i)) {
        return true;
      }
    }
    return false;
  }

  private static boolean holdsFiles(ModelInferRequest request, int input)
      throws MalformedException {
    return request.getInputs(input).getDatatype().equals(Datatype.BYTES.name())
        && !OpenInferenceJson.hasJsonForm(
            request.getInputs(input).getName(), Datatype.BYTES, request.getRawInputContents(input));
  }

  /**
   * Returns an encoded request with its files as the server takes them. KServe 0.21 and MLServer
   * 1.7 take no binary files over REST, so they get Base64. Triton names a platform, and they do
   * not.
   */
  public byte[] encodeFiles(byte[] message) throws MalformedException {
    if (!metadata.getPlatform().isEmpty() && typedInputs.isEmpty()) {
      return message;
    }
    ModelInferRequest request = InferenceCodec.parse(message);
    ModelInferRequest.Builder encoded = request.toBuilder();
    for (int i = 0; i < request.getInputsCount(); i++) {
      if (holdsFiles(request, i)) {
        encoded.setRawInputContents(i, toBase64(request.getRawInputContents(i)));
        if (!typedInputs.contains(request.getInputs(i).getName())) {
          encoded
              .getInputsBuilder(i)
              .putParameters(
                  CONTENT_TYPE, InferParameter.newBuilder().setStringParam("base64").build());
        }
      }
    }
    return encoded.build().toByteArray();
  }

  private static ByteString toBase64(ByteString raw) throws MalformedException {
    ByteBuffer rest = raw.asReadOnlyByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
    ByteString.Output texts = ByteString.newOutput();
    while (rest.hasRemaining()) {
      int length = rest.remaining() < Integer.BYTES ? -1 : rest.getInt(rest.position());
      if (length < 0 || length > rest.remaining() - Integer.BYTES) {
        throw new MalformedException("an input of byte strings ends within an element");
      }
      ByteBuffer text = Base64.getEncoder().encode(ByteStrings.next(rest));
      texts.write(
          ByteBuffer.allocate(Integer.BYTES)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putInt(text.remaining())
              .array(),
          0,
          Integer.BYTES);
      texts.write(text.array(), text.arrayOffset(), text.remaining());
    }
    return texts.toByteString();
  }
}
