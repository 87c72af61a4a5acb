// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.store.Datatype;
import io.rhizome.text.ConfigException;
import java.util.List;

/** Builds requests with encoded images or recordings, which the serving node decodes. */
public final class MediaRequest {
  private MediaRequest() {}

  /**
   * Returns the metadata of the version to send files to.
   *
   * @param version the requested version; empty for the current one
   */
  public static ModelMetadataResponse model(
      GRPCInferenceServiceBlockingStub node, String name, String version) {
    return node.modelMetadata(
        ModelMetadataRequest.newBuilder().setName(name).setVersion(version).build());
  }

  /** True if the model has one input, of type BYTES. */
  public static boolean takesFiles(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getInputs(0).getDatatype().equals(Datatype.BYTES.name());
  }

  /** All files as elements of the model's only input, which must be BYTES. */
  public static ModelInferRequest.Builder of(
      ModelMetadataResponse declared, List<ByteString> files) {
    ModelMetadataResponse model = FileInputs.assumeIfUndeclared(declared);
    if (!takesFiles(model)) {
      throw new ConfigException(
          "model '"
              + model.getName()
              + "' does not accept encoded files: pass a request as FILE.json, or push the model with"
              + " --preprocess");
    }
    return ModelInferRequest.newBuilder().addInputs(tensor(model.getInputs(0), files));
  }

  /** Returns an input with a row for each element, in the model's number of dimensions. */
  public static ModelInferRequest.InferInputTensor tensor(
      ModelMetadataResponse.TensorMetadata input, List<ByteString> elements) {
    var tensor = tensor(input.getName(), elements).toBuilder();
    while (tensor.getShapeCount() < input.getShapeCount()) {
      tensor.addShape(1);
    }
    return tensor.build();
  }

  /** Returns a BYTES input with these elements. */
  public static ModelInferRequest.InferInputTensor tensor(String name, List<ByteString> elements) {
    return ModelInferRequest.InferInputTensor.newBuilder()
        .setName(name)
        .setDatatype(Datatype.BYTES.name())
        .addShape(elements.size())
        .setContents(InferTensorContents.newBuilder().addAllBytesContents(elements))
        .build();
  }
}
