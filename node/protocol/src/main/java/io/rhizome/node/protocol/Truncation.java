// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The response parameter that names the texts of which a model read only a part. Its value is their
 * indexes, as in {@code 0,3}. It is absent if no text was cut.
 */
public final class Truncation {
  private static final String PARAMETER = "rhizome_truncated";
  private static final Pattern INDEX = Pattern.compile("\\d{1,9}");

  private Truncation() {}

  /** Adds the parameter, unless there are no such texts. */
  public static void mark(ModelInferResponse.Builder response, List<Integer> texts) {
    if (!texts.isEmpty()) {
      String indexes = texts.stream().map(String::valueOf).collect(Collectors.joining(","));
      response.putParameters(
          PARAMETER, InferParameter.newBuilder().setStringParam(indexes).build());
    }
  }

  /** Returns the indexes of the texts that were cut. */
  public static SortedSet<Integer> of(ModelInferResponse response) {
    String indexes =
        response
            .getParametersOrDefault(PARAMETER, InferParameter.getDefaultInstance())
            .getStringParam();
    return INDEX
        .matcher(indexes)
        .results()
        .map(index -> Integer.valueOf(index.group()))
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
