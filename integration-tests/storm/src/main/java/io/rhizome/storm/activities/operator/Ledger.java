// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.simulator.invariants.PolicyHistory;
import io.rhizome.simulator.invariants.Violations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What the mesh has acknowledged to the operators, with the policy version of each change. */
final class Ledger {
  private final PolicyHistory<JsonNode> history;
  private final List<DeletedKey> deletedKeys = new ArrayList<>();
  private final TreeMap<Duration, Long> newestAt = new TreeMap<>(Map.of(Duration.ZERO, 0L));

  record DeletedKey(String id, String secret, long version) {
    /** The version of a deletion that was not acknowledged, whose commit may still be pending. */
    static final long UNKNOWN_VERSION = Long.MAX_VALUE;

    @Override
    public String toString() {
      return "the key "
          + id
          + (version == UNKNOWN_VERSION ? "" : ", which version " + version + " lacks");
    }
  }

  Ledger(Violations violations) {
    history = new PolicyHistory<>(violations);
  }

  PolicyHistory<JsonNode> history() {
    return history;
  }

  void onAcknowledged(long version, Duration now) {
    newestAt.put(now, Math.max(version, newestAt(now)));
  }

  /** Returns the newest version that was acknowledged by a time. */
  long newestAt(Duration time) {
    Map.Entry<Duration, Long> newest = newestAt.floorEntry(time);
    return newest == null ? 0 : newest.getValue();
  }

  /** Records a tenant that nobody will delete. */
  void onTenantCreated(String name, long version) {
    history.onAcknowledged(
        name, version, documents -> documents.findValuesAsText("name").contains(name));
  }

  void onKeyDeleted(DeletedKey key) {
    deletedKeys.add(key);
  }

  /** The deleted keys, oldest first. */
  List<DeletedKey> deletedKeys() {
    return List.copyOf(deletedKeys);
  }
}
