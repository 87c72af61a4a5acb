// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.time.Duration;

/**
 * A client's request to run one model on many items. Immutable.
 *
 * @param tenant the owner; empty for none
 * @param model the model's name, or a name that policy declares
 * @param version the model version; 0 for the current one at each run
 * @param priority 0 to {@value #MAX_PRIORITY}; higher priorities run first
 * @param expires the time from the job's end until it and its results are deleted
 */
public record JobSpec(
    JobId id,
    String tenant,
    String model,
    long version,
    int priority,
    Duration expires,
    JobSource source,
    JobPlacement placement) {
  public static final int MAX_PRIORITY = 9;

  public static final Duration DEFAULT_EXPIRES = Duration.ofDays(7);

  private static final Duration MAX_EXPIRES = Duration.ofDays(365);

  public JobSpec {
    if (model.isEmpty()) {
      throw new IllegalArgumentException("model: a job needs one");
    }
    if (version < 0) {
      throw new IllegalArgumentException("version: 0 for the newest, or its counter");
    }
    if (priority < 0 || priority > MAX_PRIORITY) {
      throw new IllegalArgumentException("priority: 0 to " + MAX_PRIORITY + ", not " + priority);
    }
    if (expires.compareTo(Duration.ofSeconds(1)) < 0 || expires.compareTo(MAX_EXPIRES) > 0) {
      throw new IllegalArgumentException("expires: a second to 365 days, not " + expires);
    }
  }

  /**
   * Compares all fields except the region and the time to finish by. A client may resubmit from
   * another region, and a time such as "2h" moves with each attempt.
   */
  public boolean isSameAs(JobSpec other) {
    return comparable().equals(other.comparable());
  }

  private JobSpec comparable() {
    JobSource from = new JobSource("", source.site());
    return new JobSpec(id, tenant, model, version, priority, expires, from, placement.untimed());
  }

  /** Creates a specification with an unknown source and no placement constraints. */
  public JobSpec(
      JobId id, String tenant, String model, long version, int priority, Duration expires) {
    this(id, tenant, model, version, priority, expires, JobSource.UNKNOWN, JobPlacement.ANY);
  }

  /** Returns a copy for another model. */
  public JobSpec withModel(String other, long otherVersion) {
    return new JobSpec(id, tenant, other, otherVersion, priority, expires, source, placement);
  }

  /** Returns a copy with another id. */
  public JobSpec withId(JobId other) {
    return new JobSpec(other, tenant, model, version, priority, expires, source, placement);
  }

  /**
   * Returns the specification of a part that is offloaded to another site. This site keeps the time
   * to finish by, so a site of any release can take the part.
   *
   * @param region the origin, if this job names none
   * @param left this job's remaining lifetime
   */
  public JobSpec handedOver(JobId part, String from, String region, Duration left) {
    JobSource handed = new JobSource(source.region().isEmpty() ? region : source.region(), from);
    Duration rest = Duration.ofSeconds(Math.max(1, left.toSeconds()));
    return new JobSpec(part, tenant, model, version, priority, rest, handed, placement.untimed());
  }
}
