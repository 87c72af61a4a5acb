// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.node.protocol.inference.ModelMetadataResponse;

/** Finds the input by which a model takes an image or a recording. */
public final class FileInputs {
  /** The platform of models that speak OpenAI's API and have no tensors. */
  public static final String ENGINE_PLATFORM = "openai";

  /** The name that KServe's and MLServer's own examples give to the first input. */
  private static final String USUAL_NAME = "input-0";

  private FileInputs() {}

  /**
   * Gives one input of byte strings to a model that declares none, as most Python models of KServe
   * and MLServer do. Returns any other model as it is.
   */
  public static ModelMetadataResponse assumeIfUndeclared(ModelMetadataResponse model) {
    if (model.getInputsCount() > 0 || model.getPlatform().equals(ENGINE_PLATFORM)) {
      return model;
    }
    ModelMetadataResponse.Builder assumed = model.toBuilder();
    assumed.addInputsBuilder().setName(USUAL_NAME).setDatatype("BYTES").addShape(-1);
    return assumed.build();
  }
}
