// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.text.Excerpt;

/** Collects the {@link PromptFields}, which a JSON body may give in several places. */
public final class PromptParameters {
  private PromptParameters() {}

  /**
   * Sets one of the parameters. An empty value chooses nothing.
   *
   * @throws MalformedException if the request has another value for it
   */
  public static void merge(ModelInferRequest.Builder request, String field, String value)
      throws MalformedException {
    String earlier =
        request.getParametersOrDefault(field, InferParameter.getDefaultInstance()).getStringParam();
    if (earlier.isEmpty()) {
      PromptFields.put(request, field, value);
    } else if (!value.isEmpty() && !value.equals(earlier)) {
      throw new MalformedException(
          "the request gives its %s twice, as %s and as %s; leave one of them out"
              .formatted(field, Excerpt.of(earlier), Excerpt.of(value)));
    }
  }
}
