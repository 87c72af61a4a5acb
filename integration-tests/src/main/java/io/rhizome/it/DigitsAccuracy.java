// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The result of sending every held-out digit to one node, sequentially and without retries.
 *
 * @param right the number of correct classifications
 * @param difference the largest difference from PyTorch's logits
 * @param paths the response count per path
 * @param servedBy the response count per serving node
 */
public record DigitsAccuracy(
    int right,
    double difference,
    SortedMap<String, Integer> paths,
    SortedMap<String, Integer> servedBy) {
  private static final Duration DEADLINE = Duration.ofSeconds(10);

  /** Sends the requests. A failed request throws {@link io.grpc.StatusRuntimeException}. */
  public static DigitsAccuracy of(Digits digits, PublicPortClient entry) {
    int right = 0;
    double difference = 0;
    SortedMap<String, Integer> paths = new TreeMap<>();
    SortedMap<String, Integer> servedBy = new TreeMap<>();
    for (int i = 0; i < digits.size(); i++) {
      ModelInferResponse answer = entry.infer(digits.rawRequest(i), DEADLINE);
      right += digits.isRight(i, answer) ? 1 : 0;
      difference = Math.max(difference, digits.difference(i, answer));
      paths.merge(InferResponses.path(answer), 1, Integer::sum);
      servedBy.merge(InferResponses.servedBy(answer), 1, Integer::sum);
    }
    return new DigitsAccuracy(right, difference, paths, servedBy);
  }

  /** Returns true if the accuracy equals PyTorch's and all logits are within the tolerance. */
  public boolean matches(Digits digits) {
    return right == digits.correctInPyTorch() && difference <= SteadyLoad.TOLERANCE;
  }
}
