// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import com.google.protobuf.ByteString;
import io.rhizome.node.config.ConfigException;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.store.Datatype;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/**
 * A request that brings images or recordings as they are; the node that runs the model decodes
 * them.
 */
final class MediaRequest {
  private MediaRequest() {}

  /**
   * The metadata of the version that files go to: of those loaded, the newest that takes files
   * where the current one does not.
   *
   * @param version as the user asked; empty for any
   */
  static ModelMetadataResponse model(
      GRPCInferenceServiceBlockingStub node, String name, String version) {
    Function<String, ModelMetadataResponse> metadata =
        which ->
            node.modelMetadata(
                ModelMetadataRequest.newBuilder().setName(name).setVersion(which).build());
    ModelMetadataResponse wanted = metadata.apply(version);
    if (takesFiles(wanted) || !version.isEmpty()) {
      return wanted;
    }
    return wanted.getVersionsList().stream()
        .sorted(Comparator.comparing(Long::valueOf, Comparator.reverseOrder()))
        .map(metadata)
        .filter(MediaRequest::takesFiles)
        .findFirst()
        .orElse(wanted);
  }

  private static boolean takesFiles(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getInputs(0).getDatatype().equals(Datatype.BYTES.name());
  }

  /** All files as elements of the model's only input, which must be BYTES. */
  static ModelInferRequest.Builder of(ModelMetadataResponse model, List<ByteString> files) {
    if (!takesFiles(model)) {
      throw new ConfigException(
          "model '"
              + model.getName()
              + "' takes no files as they are: pass a request as FILE.json, or push the model with"
              + " --preprocess");
    }
    TensorMetadata input = model.getInputs(0);
    return ModelInferRequest.newBuilder()
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName(input.getName())
                .setDatatype(input.getDatatype())
                .addShape(files.size())
                .setContents(InferTensorContents.newBuilder().addAllBytesContents(files)));
  }
}
