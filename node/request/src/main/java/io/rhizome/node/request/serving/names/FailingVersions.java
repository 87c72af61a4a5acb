// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving.names;

import io.rhizome.node.request.serving.stats.RequestCounters.ModelKey;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Tracks model versions that failed requests which another version then answered. After {@value
 * #IN_A_ROW} consecutive failures, a version receives only one in {@value #RETRY_EVERY} unversioned
 * requests until it succeeds again. Bounded and thread-safe.
 */
public final class FailingVersions {
  public static final int IN_A_ROW = 3;
  public static final int RETRY_EVERY = 100;
  private static final int MAX_VERSIONS = 1_024;

  private final ConcurrentMap<ModelKey, Integer> failures = new ConcurrentHashMap<>();

  boolean isEmpty() {
    return failures.isEmpty();
  }

  void onAnswered(ModelKey version) {
    failures.remove(version);
  }

  void onFailed(ModelKey version) {
    if (failures.size() < MAX_VERSIONS || failures.containsKey(version)) {
      failures.merge(version, 1, Integer::sum);
    }
  }

  /** Removes the failing versions, unless all are failing. Each call counts as one request. */
  List<Long> without(String model, List<Long> versions) {
    if (failures.isEmpty() || versions.size() < 2) {
      return versions;
    }
    List<Long> left =
        versions.stream().filter(version -> !isSkipped(new ModelKey(model, version))).toList();
    return left.isEmpty() ? versions : left;
  }

  /** Adds skipped requests to the failure count, so that a trial request passes periodically. */
  private boolean isSkipped(ModelKey version) {
    Integer count =
        failures.computeIfPresent(version, (key, old) -> old < IN_A_ROW ? old : old + 1);
    return count != null && count > IN_A_ROW && (count - IN_A_ROW) % RETRY_EVERY != 0;
  }
}
