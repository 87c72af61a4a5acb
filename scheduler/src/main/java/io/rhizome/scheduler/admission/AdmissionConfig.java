// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Priority;

/**
 * The limits of admission control.
 *
 * @param initialLimit the initial concurrency limit, at least 1
 * @param maxLimit the maximum concurrency limit, at least {@code initialLimit}
 * @param queueCapacity the maximum number of queued requests of all priorities, at least 0
 */
public record AdmissionConfig(int initialLimit, int maxLimit, int queueCapacity) {
  private static final int PER_WORKER = 4;

  public AdmissionConfig {
    if (initialLimit < 1 || maxLimit < initialLimit || queueCapacity < 0) {
      throw new IllegalArgumentException(
          "admission: limit " + initialLimit + " to " + maxLimit + ", queue " + queueCapacity);
    }
  }

  /**
   * Returns the queue limit for a priority. Headroom lets higher priorities enter without
   * displacing other requests, which would be rejected late.
   */
  int room(Priority priority) {
    return switch (priority) {
      case INTERACTIVE -> queueCapacity;
      case STANDARD -> queueCapacity - queueCapacity / 8;
      case BATCH -> queueCapacity - queueCapacity / 4;
    };
  }

  /**
   * Returns limits for an executor: one request per worker at first, and more only if the engine
   * runs several concurrently.
   */
  public static AdmissionConfig of(int workers, int queueCapacity) {
    return new AdmissionConfig(workers, PER_WORKER * workers, queueCapacity);
  }

  /** Returns the queue limit for one model, which leaves capacity for other models. */
  int roomPerModel(Priority priority) {
    return room(priority) - room(priority) / 4;
  }
}
