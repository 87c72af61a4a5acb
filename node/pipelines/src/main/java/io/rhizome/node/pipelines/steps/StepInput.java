// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/** The input of a pipeline, which becomes a request to each step's model. */
public sealed interface StepInput {
  /** Builds the request for a model, without its name. */
  ModelInferRequest.Builder toRequest(
      ModelMetadataResponse model, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException;

  /** Returns the input as one file, for steps that run on its boxes. */
  ByteString file() throws MalformedException;

  /** True if building the request takes too long for an event loop. */
  boolean isLarge();

  /** Returns the raw contents of a tensor with one byte string. */
  static ByteString element(ByteString content) {
    ByteBuffer length = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    return ByteString.copyFrom(length.putInt(content.size()).flip()).concat(content);
  }

  /**
   * A message, or a box of its image.
   *
   * @param fields the fields to read if it is JSON
   */
  record Payload(ByteString file, List<String> fields) implements StepInput {
    @Override
    public ModelInferRequest.Builder toRequest(
        ModelMetadataResponse model, int maxBytes, InFlightBytes.Hold hold)
        throws MalformedException, RefusedException {
      List<TensorMetadata> inputs = model.getInputsList();
      if (inputs.isEmpty()
          || (fields.isEmpty()
              && inputs.stream().anyMatch(input -> input.getName().equals(MetadataNames.PROMPT)))) {
        // A language model declares no inputs, or in Triton a prompt and several optional ones.
        inputs =
            List.of(
                TensorMetadata.newBuilder()
                    .setName(MetadataNames.PROMPT)
                    .setDatatype("BYTES")
                    .addShape(1)
                    .build());
      }
      if (!fields.isEmpty() || inputs.size() > 1 || !inputs.get(0).getDatatype().equals("BYTES")) {
        byte[] json = PayloadFields.toRequest(file, fields, model.getName(), inputs);
        return InferRequestReader.read(json, json.length, maxBytes, hold).request();
      }
      return ModelInferRequest.newBuilder()
          .addInputs(
              InferInputTensor.newBuilder()
                  .setName(inputs.get(0).getName())
                  .setDatatype("BYTES")
                  .addShape(1))
          .addRawInputContents(element(file));
    }

    @Override
    public boolean isLarge() {
      return file.size() > ParserThreads.SMALL_BYTES;
    }
  }

  /**
   * A frame or one of its boxes. The request gets its content from an {@link AttachedFrame}.
   *
   * @param camera the pipeline's name; empty for a box
   */
  record Picture(YuvImage image, String camera) implements StepInput {
    @Override
    public ModelInferRequest.Builder toRequest(
        ModelMetadataResponse declared, int maxBytes, InFlightBytes.Hold hold)
        throws MalformedException {
      ModelMetadataResponse model = FileInputs.assumeIfUndeclared(declared);
      if (model.getInputsCount() != 1 || !model.getInputs(0).getDatatype().equals("BYTES")) {
        throw new MalformedException(
            "the input is an image, but model '%s' takes %s"
                .formatted(
                    model.getName(),
                    model.getInputsCount() == 0 ? "text" : "tensors; push it with --preprocess"));
      }
      return ModelInferRequest.newBuilder()
          .addInputs(
              InferInputTensor.newBuilder()
                  .setName(model.getInputs(0).getName())
                  .setDatatype("BYTES")
                  .addShape(1));
    }

    @Override
    public ByteString file() {
      return UnsafeByteOperations.unsafeWrap(image.jpeg());
    }

    @Override
    public boolean isLarge() {
      return false;
    }
  }

  /** A client's request with raw contents. */
  record Tensors(ModelInferRequest request) implements StepInput {
    /** A single input takes the name that the model has for it. */
    @Override
    public ModelInferRequest.Builder toRequest(
        ModelMetadataResponse model, int maxBytes, InFlightBytes.Hold hold) {
      ModelInferRequest.Builder step = request.toBuilder().clearOutputs();
      if (request.getInputsCount() == 1 && model.getInputsCount() == 1) {
        TensorMetadata declared = model.getInputs(0);
        if (declared.getDatatype().equals(request.getInputs(0).getDatatype())) {
          step.getInputsBuilder(0).setName(declared.getName());
        }
      }
      return step;
    }

    @Override
    public ByteString file() throws MalformedException {
      if (request.getInputsCount() != 1
          || !request.getInputs(0).getDatatype().equals("BYTES")
          || !request.getInputs(0).getShapeList().stream().allMatch(size -> size == 1)
          || request.getRawInputContents(0).size() < Integer.BYTES) {
        throw new MalformedException("this pipeline cuts out boxes; send one image a request");
      }
      return request.getRawInputContents(0).substring(Integer.BYTES);
    }

    @Override
    public boolean isLarge() {
      return request.getSerializedSize() > ParserThreads.SMALL_BYTES;
    }
  }
}
