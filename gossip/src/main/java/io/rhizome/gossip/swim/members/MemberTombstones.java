// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The last records of removed members, kept so that stale gossip cannot resurrect them. */
final class MemberTombstones {
  private static final int MAX_TOMBSTONES = 8_192;

  private final Map<Long, SignedRecord> records = new LinkedHashMap<>();

  void add(SignedRecord record) {
    records.put(record.owner().prefix(), record);
    if (records.size() > MAX_TOMBSTONES) {
      records.remove(records.keySet().iterator().next());
    }
  }

  void remove(NodeId id) {
    records.remove(id.prefix());
  }

  @Nullable SignedRecord get(NodeId id) {
    return records.get(id.prefix());
  }

  /** Returns the incarnation at which a member died or left; -1 if it has no tombstone. */
  long incarnation(long prefix) {
    SignedRecord last = records.get(prefix);
    return last == null ? -1 : last.version();
  }
}
