// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

/** The phase of a node's member of the job store. {@link ClosingPlan} has the transitions. */
public enum StorePhase {
  /** The member runs, or tries to. */
  OPEN,
  /** The member runs, and its node has had no work for a minute. */
  IDLE,
  /** The member runs, but its node does not use it, and has a summary on disk. */
  FROZEN,
  /** The member does not run. */
  CLOSED
}
