// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.Optional;

/** The port that tells which vectors an answer holds. Thread-safe; may block. */
public interface Embedders {
  /**
   * Describes the embedder that gave an encoded {@code ModelInferResponse}, in one line without a
   * comma. Empty if the answer holds no vectors.
   */
  Optional<String> of(byte[] answer);

  /** Says why a job of the first embedder cannot take vectors of the other; empty if it can. */
  Optional<String> denialReason(String first, String other);
}
