// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.InferenceCodec;
import io.rhizome.node.text.Excerpt;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request in the convention of Triton's vLLM backend, converted to OpenAI's completions API.
 *
 * @param id the client's id of the request
 * @param body the JSON for {@link #PATH}, which always asks for a stream with usage
 * @param streamed whether the client wants the text in parts
 * @param prefix the start of the output: the prompt, or nothing
 */
public record TextGeneration(String id, String body, boolean streamed, String prefix) {
  /** The path of the engine's API. */
  public static final String PATH = "/v1/completions";

  /** The name of the input with the prompt. */
  public static final String PROMPT = "text_input";

  private static final String STREAM = "stream";
  private static final String SAMPLING = "sampling_parameters";
  private static final String EXCLUDE_PROMPT = "exclude_input_in_output";
  private static final List<String> INPUTS = List.of(PROMPT, STREAM, SAMPLING, EXCLUDE_PROMPT);
  private static final int MAX_SAMPLING_CHARACTERS = 64 << 10;
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Triton's clients may send these numbers as strings. */
  private static final List<String> NUMBERS =
      List.of(
          "temperature",
          "top_p",
          "top_k",
          "min_p",
          "max_tokens",
          "seed",
          "n",
          "frequency_penalty",
          "presence_penalty",
          "repetition_penalty");

  /** Reads an encoded {@code ModelInferRequest}. */
  public static TextGeneration read(String model, byte[] message) throws MalformedException {
    InferenceCodec.Decoded request = InferenceCodec.decode(message);
    Map<String, Tensor> inputs = new HashMap<>();
    for (Tensor input : request.inputs()) {
      if (!INPUTS.contains(input.name())) {
        throw new MalformedException(
            "language model '%s' has no input %s; it has %s"
                .formatted(model, Excerpt.of(input.name()), INPUTS));
      }
      inputs.put(input.name(), input);
    }
    Tensor promptInput = inputs.get(PROMPT);
    if (promptInput == null) {
      throw new MalformedException("input '" + PROMPT + "' is missing; it takes the prompt");
    }
    String prompt = text(promptInput);
    Tensor sampling = inputs.get(SAMPLING);
    ObjectNode body = sampling(sampling == null ? "{}" : text(sampling));
    body.put("model", model).put("prompt", prompt).put(STREAM, true);
    body.putObject("stream_options").put("include_usage", true);
    boolean streamed = flag(inputs.get(STREAM), false);
    String prefix = flag(inputs.get(EXCLUDE_PROMPT), streamed) ? "" : prompt;
    return new TextGeneration(request.id(), body.toString(), streamed, prefix);
  }

  private static ObjectNode sampling(String json) throws MalformedException {
    String expected =
        "input '%s' must be a JSON object of at most %d characters, such as {\"max_tokens\":64}, not %s"
            .formatted(SAMPLING, MAX_SAMPLING_CHARACTERS, Excerpt.of(json));
    try {
      if (json.length() > MAX_SAMPLING_CHARACTERS
          || !(JSON.readTree(json) instanceof ObjectNode fields)) {
        throw new MalformedException(expected);
      }
      for (String name : NUMBERS) {
        if (fields.path(name).isTextual()) {
          fields.set(name, JSON.readTree(fields.path(name).asText()));
        }
      }
      if (fields.path("n").asInt(1) != 1) {
        throw new MalformedException(
            "input '%s': n must be 1, not %d; send one request for each text"
                .formatted(SAMPLING, fields.path("n").asInt()));
      }
      return fields;
    } catch (JsonProcessingException e) {
      throw new MalformedException(expected, e);
    }
  }

  private static String text(Tensor input) throws MalformedException {
    ByteBuffer data = input.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    if (input.datatype() != Datatype.BYTES
        || data.remaining() < Integer.BYTES
        || data.getInt() != data.remaining()) {
      throw notOneElement(input, Datatype.BYTES);
    }
    return StandardCharsets.UTF_8.decode(data).toString();
  }

  private static boolean flag(@Nullable Tensor input, boolean byDefault) throws MalformedException {
    if (input == null) {
      return byDefault;
    }
    if (input.datatype() != Datatype.BOOL || input.data().remaining() != 1) {
      throw notOneElement(input, Datatype.BOOL);
    }
    return input.data().slice().get() != 0;
  }

  private static MalformedException notOneElement(Tensor input, Datatype expected) {
    return new MalformedException(
        "input '%s' must be one element of %s, not %s%s in %d bytes"
            .formatted(
                input.name(), expected, input.datatype(), input.shape(), input.data().remaining()));
  }

  /** Builds a response with generated text. */
  public ModelInferResponse.Builder response(String text, boolean last) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    ByteBuffer raw =
        ByteBuffer.allocate(Integer.BYTES + utf8.length).order(ByteOrder.LITTLE_ENDIAN);
    return ModelInferResponse.newBuilder()
        .setId(id)
        .putParameters(
            "triton_final_response", InferParameter.newBuilder().setBoolParam(last).build())
        .addOutputs(
            InferOutputTensor.newBuilder().setName("text_output").setDatatype("BYTES").addShape(1))
        .addRawOutputContents(ByteString.copyFrom(raw.putInt(utf8.length).put(utf8).flip()));
  }
}
