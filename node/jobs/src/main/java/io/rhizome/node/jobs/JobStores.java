// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

/** Provides the site's store, which is a new instance after each restart. Thread-safe. */
public interface JobStores {
  /**
   * Returns the current store. Does not block.
   *
   * @throws JobException {@code UNAVAILABLE}, with the reason, if the store is closed
   */
  JobStore current() throws JobException;

  /** Returns whether this node knows of any past or present job at the site. */
  boolean isUsed();

  /** Returns whether the store's first opening since node start is still pending. */
  boolean isOpening();

  /** Opens the store in the background. Idempotent. */
  void use();
}
