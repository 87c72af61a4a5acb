// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferRequestedOutputTensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Manifest;
import io.rhizome.text.Excerpt;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Converts between Open Inference Protocol messages and tensors. A request is fully parsed only
 * here, on the node that runs it or converts it for an engine.
 */
public final class InferenceCodec {
  /** The response parameter that names the node that ran the request. */
  public static final String SERVED_BY = "rhizome_served_by";

  /** The response parameter with the worker's time that a request of the class batch took. */
  public static final String RUN_MICROS = "rhizome_run_micros";

  /** The parameter by which clients of Triton ask for classes in place of an output. */
  private static final String CLASSES = "classification";

  /**
   * Bounds the typed contents that are converted here. An entry node converts large contents
   * itself, within its request limit, but a faulty peer may forward them as they are.
   */
  private static final int MAX_CONVERTED_BYTES = 32 << 20;

  private InferenceCodec() {}

  /**
   * A parsed request.
   *
   * @param classes the number of top classes that replace an output, by its name
   * @param textTokens the most tokens that a ranker reads of each text; 0 for as many as fit
   */
  public record Decoded(
      String id,
      List<Tensor> inputs,
      List<String> outputs,
      Map<String, Integer> classes,
      int textTokens,
      Prompts.Choice prompt) {}

  /**
   * Parses a request without copying raw contents. The executor checks the tensors against the
   * model.
   */
  public static Decoded decode(byte[] message) throws MalformedException {
    return decode(parse(message));
  }

  /** Returns the most memory that a message and its tensors take while the request waits. */
  public static int memoryBytes(byte[] message) {
    // One byte of typed contents can become an element of eight.
    long converted = InferMessage.isLarge(message) ? (long) Long.BYTES * message.length : 0;
    return message.length + (int) Math.min(MAX_CONVERTED_BYTES, converted);
  }

  /** Returns a request with raw contents for all inputs. */
  public static ModelInferRequest parse(byte[] message) throws MalformedException {
    return InferMessage.parse(message).toRaw(Math.max(MAX_CONVERTED_BYTES, message.length));
  }

  /** Returns the tensors of a request from {@link #parse}. */
  public static Decoded decode(ModelInferRequest request) throws MalformedException {
    List<Tensor> inputs = new ArrayList<>(request.getInputsCount());
    for (int i = 0; i < request.getInputsCount(); i++) {
      InferInputTensor input = request.getInputs(i);
      ByteBuffer data = request.getRawInputContents(i).asReadOnlyByteBuffer();
      inputs.add(
          new Tensor(input.getName(), InferMessage.datatype(input), input.getShapeList(), data));
    }
    List<String> outputs = new ArrayList<>(request.getOutputsCount());
    Map<String, Integer> classes = Map.of();
    for (InferRequestedOutputTensor output : request.getOutputsList()) {
      outputs.add(output.getName());
      int count = classCount(output);
      if (count > 0) {
        classes = classes.isEmpty() ? new HashMap<>() : classes;
        classes.put(output.getName(), count);
      }
    }
    long textTokens =
        request
            .getParametersOrDefault(Truncation.TEXT_TOKENS, InferParameter.getDefaultInstance())
            .getInt64Param();
    return new Decoded(
        request.getId(),
        inputs,
        outputs,
        classes,
        Ints.saturatedCast(Math.max(0, textTokens)),
        new Prompts.Choice(
            promptField(request, PromptFields.NAME),
            promptField(request, PromptFields.INPUT_TYPE)));
  }

  private static String promptField(ModelInferRequest request, String name)
      throws MalformedException {
    InferParameter given = request.getParametersMap().get(name);
    if (given != null && !given.hasStringParam()) {
      throw new MalformedException(
          "parameter '%s' must be a text, such as \"query\"".formatted(name));
    }
    return given == null ? "" : given.getStringParam();
  }

  /** Reads the parameter of Triton's classification extension; 0 asks for the output as it is. */
  private static int classCount(InferRequestedOutputTensor output) throws MalformedException {
    InferParameter classes = output.getParametersMap().get(CLASSES);
    if (classes == null) {
      return 0;
    }
    long count =
        classes.hasInt64Param()
            ? classes.getInt64Param()
            : classes.hasUint64Param() ? classes.getUint64Param() : -1;
    if (count < 0) {
      throw new MalformedException(
          "output %s: the parameter %s (class_count) must be a whole number from 0"
              .formatted(Excerpt.of(output.getName()), CLASSES));
    }
    return (int) Math.min(count, Integer.MAX_VALUE);
  }

  /**
   * Builds a response with raw contents. Parameters name the truncated texts, the serving node and
   * the path.
   */
  public static ModelInferResponse encode(
      Manifest manifest,
      String id,
      List<Tensor> outputs,
      List<Integer> truncated,
      int tokenLimit,
      String servedBy,
      String path) {
    ModelInferResponse.Builder response =
        ModelInferResponse.newBuilder()
            .setModelName(manifest.name())
            .setModelVersion(Long.toString(manifest.version()))
            .setId(id);
    for (Tensor output : outputs) {
      response.addOutputs(
          ModelInferResponse.InferOutputTensor.newBuilder()
              .setName(output.name())
              .setDatatype(output.datatype().name())
              .addAllShape(output.shape()));
      ByteString data = UnsafeByteOperations.unsafeWrap(output.data());
      response.addRawOutputContents(data);
    }
    Truncation.mark(response, truncated, tokenLimit);
    return withOrigin(response, servedBy, path).build();
  }

  /** Adds the parameters that name the serving node and the path. */
  public static ModelInferResponse.Builder withOrigin(
      ModelInferResponse.Builder response, String servedBy, String path) {
    return response
        .putParameters(SERVED_BY, text(servedBy))
        .putParameters("rhizome_path", text(path));
  }

  /** Adds the parameter {@value #RUN_MICROS}. */
  public static ModelInferResponse withRunTime(ModelInferResponse response, long runNanos) {
    long micros = TimeUnit.NANOSECONDS.toMicros(runNanos);
    return response.toBuilder()
        .putParameters(RUN_MICROS, InferParameter.newBuilder().setInt64Param(micros).build())
        .build();
  }

  private static InferParameter text(String value) {
    return InferParameter.newBuilder().setStringParam(value).build();
  }
}
