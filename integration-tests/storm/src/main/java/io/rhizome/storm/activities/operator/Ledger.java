// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What the mesh has acknowledged to the operators, with the policy version of each change. */
final class Ledger {
  private final Map<String, Long> tenants = new TreeMap<>();
  private final List<DeletedKey> deletedKeys = new ArrayList<>();
  private final TreeMap<Duration, Long> newestAt = new TreeMap<>(Map.of(Duration.ZERO, 0L));

  record DeletedKey(String id, String secret, long version) {}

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
    tenants.put(name, version);
  }

  /** Returns the tenants that a version of policy must have. */
  List<String> tenantsIn(long version) {
    return tenants.entrySet().stream()
        .filter(tenant -> tenant.getValue() <= version)
        .map(Map.Entry::getKey)
        .toList();
  }

  void onKeyDeleted(DeletedKey key) {
    deletedKeys.add(key);
  }

  /** The deleted keys, oldest first. */
  List<DeletedKey> deletedKeys() {
    return List.copyOf(deletedKeys);
  }
}
