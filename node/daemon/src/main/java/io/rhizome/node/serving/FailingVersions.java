// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.serving.RequestCounters.ModelKey;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Model versions that failed requests which another version then answered. After {@value #IN_A_ROW}
 * in a row a version gets only one in {@value #RETRY_EVERY} of the requests that name none, until
 * it answers one. Bounded; any thread.
 */
final class FailingVersions {
  static final int IN_A_ROW = 3;
  static final int RETRY_EVERY = 100;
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

  /** Leaves out the versions that fail now, unless all do; counts as one request. */
  List<Long> without(String model, List<Long> versions) {
    if (failures.isEmpty() || versions.size() < 2) {
      return versions;
    }
    List<Long> left =
        versions.stream().filter(version -> !isSkipped(new ModelKey(model, version))).toList();
    return left.isEmpty() ? versions : left;
  }

  /** Counts the skipped requests above the failures, so that every so many is let through. */
  private boolean isSkipped(ModelKey version) {
    Integer count =
        failures.computeIfPresent(version, (key, old) -> old < IN_A_ROW ? old : old + 1);
    return count != null && count > IN_A_ROW && (count - IN_A_ROW) % RETRY_EVERY != 0;
  }
}
