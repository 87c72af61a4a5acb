// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.Optional;
import java.util.SortedMap;

/**
 * Provides the site's store, which is a new instance after each restart. The store closes while it
 * has no work. Thread-safe; does not block.
 */
public interface JobStores {
  /**
   * Returns the current store, without keeping it open.
   *
   * @throws JobException {@code UNAVAILABLE}, with the reason, if the store is not open
   */
  JobStore current() throws JobException;

  /** Returns whether the store is closed because it has no work, or never had any. */
  boolean isClosed();

  /** Returns whether the store is on its way to being open, so that a caller may wait for it. */
  boolean isOpening();

  /**
   * Returns the jobs as they were when the store closed. They are present while it is closed, and
   * while it opens again without a fault. In a site of one node, they also outlast a fault.
   */
  Optional<SortedMap<JobId, JobStatus>> closedJobs();

  /** Opens the store in the background, or postpones its closing. */
  void use();

  /** Notes that a check of all jobs found no work for this node. */
  void onIdle();
}
