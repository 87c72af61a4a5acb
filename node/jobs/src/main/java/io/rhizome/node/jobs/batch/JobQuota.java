// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.Caller;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Enforces each tenant's limit on unfinished jobs per site. An upload to this node reserves a slot
 * when it starts, so concurrent uploads cannot exceed the limit. Blocks like {@link Jobs#list}.
 */
final class JobQuota {
  private final Jobs jobs;
  private final Access access;

  /** Jobs being uploaded to this node, which may not be listed yet, by tenant. */
  private final Map<String, List<JobId>> uploading = new ConcurrentHashMap<>();

  /** A slot reserved for a job during its upload. */
  interface Slot extends AutoCloseable {
    /** The slot of a dry run, which creates no job. */
    Slot NONE =
        new Slot() {
          @Override
          public void check() {}

          @Override
          public void close() {}
        };

    /** Throws if jobs accepted by other nodes have since used up the limit. */
    void check() throws JobException;

    /** Releases the reservation. An accepted job then counts through the site's job list. */
    @Override
    void close();
  }

  JobQuota(Jobs jobs, Access access) {
    this.jobs = jobs;
    this.access = access;
  }

  /** Reserves a slot; fails with {@code FULL} if the tenant is at its limit. */
  Slot reserveSlot(Caller caller, JobId id) throws JobException {
    List<JobId> reserved = uploading.computeIfAbsent(caller.tenant(), tenant -> new ArrayList<>());
    synchronized (reserved) {
      check(caller, id, reserved);
      reserved.add(id);
    }
    return new Slot() {
      @Override
      public void check() throws JobException {
        synchronized (reserved) {
          JobQuota.this.check(caller, id, reserved);
        }
      }

      @Override
      public void close() {
        synchronized (reserved) {
          reserved.remove(id);
        }
      }
    };
  }

  private void check(Caller caller, JobId id, List<JobId> reserved) throws JobException {
    int limit = access.maxJobs(caller);
    if (limit == Integer.MAX_VALUE) {
      return;
    }
    Set<JobId> others = new HashSet<>(reserved);
    for (JobStatus status : jobs.list()) {
      if (status.state() == JobStatus.State.RUNNING
          && status.job().spec().tenant().equals(caller.tenant())
          && status.job().spec().source().site().isEmpty()) {
        others.add(status.job().id());
      }
    }
    others.remove(id);
    if (others.size() >= limit) {
      throw new JobException(
          JobException.Code.FULL,
          "tenant '%s' has %d jobs that have not ended, as many as it may"
              .formatted(caller.tenant(), others.size()));
    }
  }
}
