// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import java.time.Duration;

/** Sizes and durations shared by several rows. */
final class JobSizes {
  /** The number of nodes in a site. */
  static final int NODES = 3;

  /** The number of items in a large job. A smaller one understates the throughput. */
  static final int LARGE = 20_000;

  /** The number of items in a small job. */
  static final int SMALL = 16;

  /** The number of items in a paced job, large enough that per-item costs dominate. */
  static final int PACED = 160;

  /** The time allowed for nodes to detect a fault. */
  static final Duration NOTICE = Duration.ofSeconds(10);

  private JobSizes() {}
}
