// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.io.CountingOutputStream;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.store.Datatype;
import io.rhizome.text.Excerpt;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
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
 * @param streamed whether the client wants the text in parts
 * @param prefix the start of the output in UTF-8: the prompt, or nothing
 */
public record TextGeneration(String id, boolean streamed, ByteString prefix) {

  /** The path of the engine's API. */
  static final String PATH = "/v1/completions";

  private static final String STREAM = "stream";
  private static final String SAMPLING = "sampling_parameters";
  private static final String EXCLUDE_PROMPT = "exclude_input_in_output";
  private static final List<String> INPUTS =
      List.of(MetadataNames.PROMPT, STREAM, SAMPLING, EXCLUDE_PROMPT);
  private static final int MAX_SAMPLING_CHARACTERS = 64 << 10;
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());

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

  /**
   * A converted request.
   *
   * @param request the request for the engine, which always asks for a stream with usage
   */
  public record Prompt(TextGeneration generation, EngineRequest request) {}

  /**
   * Reads an encoded {@code ModelInferRequest}.
   *
   * @param maxBytes the size limit of the request for the engine
   * @param hold accounts for that request
   */
  public static Prompt read(String model, byte[] message, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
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
    Tensor promptInput = inputs.get(MetadataNames.PROMPT);
    if (promptInput == null) {
      throw new MalformedException(
          "input '" + MetadataNames.PROMPT + "' is missing; it takes the prompt");
    }
    ByteString prompt = text(promptInput);
    Tensor sampling = inputs.get(SAMPLING);
    ObjectNode fields = sampling(sampling == null ? "{}" : samplingText(text(sampling)));
    fields.put("model", model).put(STREAM, true).remove("prompt");
    fields.putObject("stream_options").put("include_usage", true);
    boolean streamed = flag(inputs.get(STREAM), false);
    ByteString prefix = flag(inputs.get(EXCLUDE_PROMPT), streamed) ? ByteString.EMPTY : prompt;
    return new Prompt(
        new TextGeneration(request.id(), streamed, prefix),
        new EngineRequest(
            "POST",
            PATH,
            Map.of("content-type", "application/json"),
            body(fields, prompt, maxBytes, hold)));
  }

  /** Measures the JSON before it allocates it, because a control character takes six bytes. */
  private static byte[] body(
      ObjectNode fields, ByteString prompt, int maxBytes, InFlightBytes.Hold hold)
      throws RefusedException {
    CountingOutputStream size = new CountingOutputStream(OutputStream.nullOutputStream());
    write(fields, prompt, size);
    if (size.getCount() > maxBytes) {
      throw new SizeLimit(maxBytes, "request.maxBytes, as JSON for the engine").exceeded();
    }
    RefusedException.reserveOrThrow(hold, 2 * size.getCount());
    ByteArrayOutputStream body = new ByteArrayOutputStream((int) size.getCount());
    write(fields, prompt, body);
    return body.toByteArray();
  }

  private static void write(ObjectNode fields, ByteString prompt, OutputStream out) {
    try (JsonGenerator json = JSON.createGenerator(out)) {
      json.writeStartObject();
      for (Map.Entry<String, JsonNode> field : fields.properties()) {
        json.writeObjectField(field.getKey(), field.getValue());
      }
      json.writeFieldName("prompt");
      json.writeString(new InputStreamReader(prompt.newInput(), StandardCharsets.UTF_8), -1);
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
  }

  /** Decodes enough of the parameters to tell whether they are too long. */
  private static String samplingText(ByteString utf8) {
    return utf8.substring(0, Math.min(utf8.size(), 4 * MAX_SAMPLING_CHARACTERS)).toStringUtf8();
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

  private static ByteString text(Tensor input) throws MalformedException {
    ByteBuffer data = input.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    if (input.datatype() != Datatype.BYTES
        || data.remaining() < Integer.BYTES
        || data.getInt() != data.remaining()) {
      throw notOneElement(input, Datatype.BYTES);
    }
    return UnsafeByteOperations.unsafeWrap(data);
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
  public ModelInferResponse.Builder response(ByteString utf8, boolean last) {
    ByteBuffer length =
        ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(utf8.size());
    return ModelInferResponse.newBuilder()
        .setId(id)
        .putParameters(
            "triton_final_response", InferParameter.newBuilder().setBoolParam(last).build())
        .addOutputs(
            InferOutputTensor.newBuilder().setName("text_output").setDatatype("BYTES").addShape(1))
        .addRawOutputContents(ByteString.copyFrom(length.flip()).concat(utf8));
  }
}
