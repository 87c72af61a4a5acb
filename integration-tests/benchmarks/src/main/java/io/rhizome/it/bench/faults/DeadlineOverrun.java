// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.concurrent.TimeUnit;

/** The latency above which the mesh has failed to enforce a request's deadline. */
final class DeadlineOverrun {
  /** The deadline plus 100 ms. */
  static final long NANOS = TimeUnit.MILLISECONDS.toNanos(TimerRequest.DEADLINE_MILLIS + 100);

  private DeadlineOverrun() {}
}
