// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

/** The right of a model with the device {@code auto} to take a card from other models. */
public enum GpuClaim {
  /** The model takes only free memory, as at the start of a node. */
  NONE,

  /**
   * The model displaces those that had no request lately, or far fewer than itself. Two models that
   * both get requests therefore do not evict each other in turn.
   */
  BY_USE,

  /** An operator pushes or loads the model, and it displaces any that runs no request now. */
  BY_HAND
}
