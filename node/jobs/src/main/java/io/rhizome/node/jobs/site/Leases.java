// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceState;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Detects expired claims. A claim expires if its node has left, or if this node saw no renewal for
 * the lease time. A claim of another site lasts {@value #OFFLOAD_LEASE_MINUTES} minutes, because
 * the link may be down. Each node uses its own clock. If two nodes see an expiry, only one wins the
 * new claim.
 *
 * <p>Keeps one entry per observed claim. Not thread-safe.
 */
public final class Leases {
  private static final long OFFLOAD_LEASE_MINUTES = 10;
  private static final long OFFLOAD_LEASE_NANOS = TimeUnit.MINUTES.toNanos(OFFLOAD_LEASE_MINUTES);

  private final long leaseNanos;
  private final Map<String, Seen> seen = new TreeMap<>();

  private record Seen(long beat, long sinceNanos) {}

  public Leases(long leaseNanos) {
    this.leaseNanos = leaseNanos;
  }

  /**
   * Returns whether a slice may be claimed.
   *
   * @param present the live nodes
   */
  public boolean isFree(long nowNanos, Slice slice, SliceState state, Collection<String> present) {
    String key = slice.job().text() + "/" + slice.number();
    if (state.phase() != SliceState.Phase.CLAIMED) {
      seen.remove(key);
      return state.phase() == SliceState.Phase.OPEN;
    }
    Seen before = seen.get(key);
    if (before == null || before.beat() != state.beat()) {
      before = new Seen(state.beat(), nowNanos);
      seen.put(key, before);
    }
    long silent = nowNanos - before.sinceNanos();
    return Offload.isOffloaded(state)
        ? silent >= OFFLOAD_LEASE_NANOS
        : !present.contains(state.owner()) || silent >= leaseNanos;
  }

  /** Drops the state of all other jobs. */
  public void retain(Set<JobId> jobs) {
    seen.keySet().removeIf(key -> !jobs.contains(new JobId(key.substring(0, key.indexOf('/')))));
  }
}
