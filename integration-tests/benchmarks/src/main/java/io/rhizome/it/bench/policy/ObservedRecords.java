// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Collects the records observed on any node, by version. Also collects contradictions: two records
 * with one version, one proposal with two versions, and feed violations. Thread-safe.
 */
final class ObservedRecords {
  /** Further contradictions are usually repetitions. */
  private static final int MAX_CONTRADICTIONS = 20;

  private static final String SECRET_KIND = "MeshKey";

  private final SortedMap<Long, PolicyRecord> records = new TreeMap<>();
  private final Map<ProposalId, Long> versions = new TreeMap<>();
  private final List<String> contradictions = new ArrayList<>();

  /** Adds a record observed on a node. Ignores secrets, which only peers receive. */
  synchronized void observe(String node, PolicyRecord whole) {
    PolicyRecord record = withoutSecrets(whole);
    PolicyRecord before = records.putIfAbsent(record.version(), record);
    if (before != null && !before.equals(record)) {
      contradiction(
          "%s shows version %d as %s, it was shown as %s before"
              .formatted(node, record.version(), record, before));
    }
    Long version = versions.putIfAbsent(record.id(), record.version());
    if (version != null && version != record.version()) {
      contradiction(
          "%s shows proposal %s as version %d, it was version %d"
              .formatted(node, record.id(), record.version(), version));
    }
  }

  private static PolicyRecord withoutSecrets(PolicyRecord record) {
    List<Change> open = new ArrayList<>(record.changes());
    open.removeIf(change -> change.key().kind().equals(SECRET_KIND));
    return new PolicyRecord(
        record.version(), record.id(), record.author(), record.stampMillis(), open);
  }

  /** Records a violation. */
  synchronized void contradiction(String description) {
    if (contradictions.size() < MAX_CONTRADICTIONS) {
      contradictions.add(description);
    }
  }

  synchronized List<String> contradictions() {
    return List.copyOf(contradictions);
  }

  /** Returns the version that a proposal created, if it was observed. */
  synchronized Optional<Long> version(ProposalId id) {
    return Optional.ofNullable(versions.get(id));
  }

  /** Returns the versions up to {@code through} that were never observed. */
  synchronized List<Long> missing(long through) {
    List<Long> missing = new ArrayList<>();
    for (long version = 1; version <= through; version++) {
      if (!records.containsKey(version)) {
        missing.add(version);
      }
    }
    return missing;
  }

  /** Returns the highest observed version. */
  synchronized long newest() {
    return records.isEmpty() ? 0 : records.lastKey();
  }

  /** Replays the records up to {@code at} and returns the version of each resource of a kind. */
  synchronized SortedMap<ResourceKey, Long> state(String kind, long at) {
    SortedMap<ResourceKey, Long> state = new TreeMap<>();
    for (PolicyRecord record : records.headMap(at + 1).values()) {
      for (Change change : record.changes()) {
        if (!change.key().kind().equals(kind)) {
          continue;
        }
        if (change.body() == null) {
          state.remove(change.key());
        } else {
          state.put(change.key(), record.version());
        }
      }
    }
    return state;
  }
}
