// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.names;

/**
 * Compares the responses of a rollout's two versions to one request. Thread-safe; only {@link
 * #compare} takes time.
 */
public interface ResponseComparer {
  /**
   * Counts an answer that could be compared. Returns true if its request is to run on the other
   * version too. The caller must then call {@link #release}.
   */
  boolean select();

  /** The rollout's other version. */
  long otherThan(long version);

  /**
   * Records the difference of two encoded {@code ModelInferResponse} messages.
   *
   * @param version the version that was picked for the client
   */
  void compare(long version, byte[] answer, byte[] otherAnswer);

  /** Ends a selected request, whether it was compared or not. */
  void release();
}
