// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Job items for a {@code timer} model, which returns one zero per input value. The input length
 * depends on the item number, so a misassigned result is detected in seven of eight cases.
 */
final class TimerItems {
  private static final int LENGTHS = 8;

  private static final List<ModelInferRequest> REQUESTS =
      IntStream.rangeClosed(1, LENGTHS)
          .mapToObj(length -> TimerRequest.of("", length * Float.BYTES))
          .toList();

  private TimerItems() {}

  private static int length(int item) {
    return 1 + item % LENGTHS;
  }

  /** Returns the request for a zero-based item number. */
  static ModelInferRequest request(int item) {
    return REQUESTS.get(length(item) - 1);
  }

  /** Returns true if the response is correct for the item. */
  static boolean isAnswer(int item, ModelInferResponse answer) {
    float[] values = InferResponses.floats(answer);
    if (values.length != length(item)) {
      return false;
    }
    for (float value : values) {
      if (value != 0) {
        return false;
      }
    }
    return true;
  }
}
