// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.tasks.PaddingSample;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tests whether a text gets the same answer with padding as without. An attention mask does not
 * ensure that: a decoder may classify the last position, and a convolution reads past the mask.
 */
final class PaddingTrial {
  private PaddingTrial() {}

  /** Tries a model whose batching is decided, and which serves no requests yet. Blocks. */
  static boolean passes(ResidentModel resident) {
    if (!resident.batching().independentRows()) {
      return false;
    }
    Set<List<Tensor>> answers = new HashSet<>();
    try {
      for (PaddingSample sample : resident.steps().paddingSamples()) {
        List<Tensor> plain = resident.call(sample.plain(), StopSignal.never());
        List<Tensor> padded = resident.call(sample.padded(), StopSignal.never());
        for (int i = 0; i < plain.size(); i++) {
          Tensor own = plain.get(i);
          if (!beginsWith(padded.get(i), own, Rounding.allowedIn(own, resident.device()))) {
            return false;
          }
        }
        answers.add(plain);
      }
    } catch (InferenceException | RuntimeException e) {
      // The model has passed its warm-up, so it can still serve texts without padding.
      return false;
    }
    // One answer for all texts shows nothing.
    return answers.size() > 1;
  }

  /** An output with values for each token has those of the padding last. */
  private static boolean beginsWith(Tensor padded, Tensor plain, double allowed) {
    ByteBuffer data = padded.data().slice();
    int bytes = plain.data().remaining();
    return data.remaining() >= bytes
        && Rounding.agree(
            plain,
            new Tensor(plain.name(), plain.datatype(), plain.shape(), data.limit(bytes)),
            allowed);
  }
}
