// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The model that gave an answer. The Open Inference Protocol names it in the response, and the
 * other APIs in headers, so that an engine's body stays as it is.
 *
 * @param name the model's own name, also if the client used an alias
 * @param version empty for the language model of an attached engine
 * @param weights the identity of an engine's weights; empty if it is unknown
 */
public record AnsweringModel(String name, String version, String weights) {
  public static final String NAME_HEADER = "rhizome-model";
  public static final String VERSION_HEADER = "rhizome-model-version";
  public static final String WEIGHTS_HEADER = "rhizome-weights";

  /** The response parameter with the weights. */
  public static final String WEIGHTS_PARAMETER = "rhizome_weights";

  /** Reads a response of the Open Inference Protocol. */
  public static AnsweringModel of(ModelInferResponse response) {
    InferParameter weights =
        response.getParametersOrDefault(WEIGHTS_PARAMETER, InferParameter.getDefaultInstance());
    return new AnsweringModel(
        response.getModelName(), response.getModelVersion(), weights.getStringParam());
  }

  /** Reads headers whose names are in lower case. */
  public static AnsweringModel of(Map<String, String> headers) {
    return new AnsweringModel(
        headers.getOrDefault(NAME_HEADER, ""),
        headers.getOrDefault(VERSION_HEADER, ""),
        headers.getOrDefault(WEIGHTS_HEADER, ""));
  }

  /** Gives the name and value of each header that has a value. */
  public void forEachHeader(BiConsumer<String, String> header) {
    if (!name.isEmpty()) {
      header.accept(NAME_HEADER, name);
    }
    if (!version.isEmpty()) {
      header.accept(VERSION_HEADER, version);
    }
    if (!weights.isEmpty()) {
      header.accept(WEIGHTS_HEADER, weights);
    }
  }

  /** Sets the known parts in a response, and returns it. */
  public ModelInferResponse.Builder writeTo(ModelInferResponse.Builder response) {
    if (!name.isEmpty()) {
      response.setModelName(name);
    }
    if (!version.isEmpty()) {
      response.setModelVersion(version);
    }
    if (!weights.isEmpty()) {
      response.putParameters(
          WEIGHTS_PARAMETER, InferParameter.newBuilder().setStringParam(weights).build());
    }
    return response;
  }

  /** Returns the version, or else the weights; empty if neither is known. */
  public String versionOrWeights() {
    return version.isEmpty() ? weights : version;
  }

  /** The form in results, such as {@code minilm:2} or {@code llava@ollama:a80c4f17acd55265}. */
  @Override
  public String toString() {
    if (!version.isEmpty()) {
      return name + ":" + version;
    }
    return weights.isEmpty() ? name : name + "@" + weights;
  }
}
