// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;

/** The request parameters that choose the prompt which an embedder reads before each text. */
public final class PromptFields {
  /** Names one of the model's prompts. */
  public static final String NAME = "prompt_name";

  /** Says what the texts are for, such as {@code query} or {@code passage}. */
  public static final String INPUT_TYPE = "input_type";

  private PromptFields() {}

  /** Returns whether a field of a request is one of the two. */
  public static boolean has(String field) {
    return field.equals(NAME) || field.equals(INPUT_TYPE);
  }

  /** Sets one of the two parameters. */
  public static void put(ModelInferRequest.Builder request, String field, String value) {
    request.putParameters(field, InferParameter.newBuilder().setStringParam(value).build());
  }
}
