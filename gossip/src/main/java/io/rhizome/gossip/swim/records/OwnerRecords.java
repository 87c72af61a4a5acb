// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.port.Interner;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * The current labels and model records of one owner in one boot epoch. Values are decoded lazily to
 * save memory: simulating 1,000 nodes takes a million instances.
 */
public final class OwnerRecords {
  private static final SignedRecord[] NONE = {};

  /*
   * Sorted by key, without spare capacity.
   */
  private SignedRecord[] records = NONE;
  private long floor;
  private long hash;
  private @Nullable LinkList links;
  private @Nullable NodeState state;

  /** True if the record is newer than the stored one and not below the floor. */
  public boolean isNewer(SignedRecord record) {
    int at = find(record.key());
    return record.version() >= floor && (at < 0 || records[at].version() < record.version());
  }

  public boolean has(RecordKey key) {
    return find(key) >= 0;
  }

  /** The links that the owner announces; null if it announces none. */
  public @Nullable LinkList links() {
    return links;
  }

  public int size() {
    return records.length;
  }

  /**
   * Stores a newer record.
   *
   * @return the replaced record, or null
   * @throws IllegalArgumentException if the value is malformed
   */
  public @Nullable SignedRecord put(SignedRecord record) {
    SignedRecord replaced;
    if (record.key().kind() == RecordKey.Kind.LABELS) {
      RecordFormat.Labels read = RecordFormat.readLabels(record.value());
      links = LinkList.decode(read.labels().get(LinkList.LABEL));
      replaced = insert(record);
      raiseFloor(read.floor());
    } else {
      if (record.value().size() > 0) {
        RecordFormat.readModel(record.key(), record.value());
      }
      replaced = insert(record);
    }
    state = null;
    return replaced;
  }

  /** All records, the oldest version first. */
  public List<SignedRecord> ascending() {
    SignedRecord[] sorted = records.clone();
    Arrays.sort(sorted, Comparator.comparingLong(SignedRecord::version));
    return Collections.unmodifiableList(Arrays.asList(sorted));
  }

  /** Returns the record with this version, or null. */
  @Nullable SignedRecord ofVersion(long version) {
    for (SignedRecord record : records) {
      if (record.version() == version) {
        return record;
      }
    }
    return null;
  }

  /** A hash of the records that is independent of their arrival order. */
  public int hash() {
    return Long.hashCode(hash);
  }

  /** Returns the owner's advertised state, cached until a record or the contact changes. */
  public NodeState state(Contact contact) {
    NodeState known = state;
    if (known == null
        || !known.mesh().equals(contact.mesh())
        || !known.api().equals(contact.api())) {
      known = new NodeState(contact.mesh(), contact.api(), labels(), models());
      state = known;
    }
    return known;
  }

  /** Returns the owner's advertised state, and keeps only the shared copy of it. */
  public NodeState sharedState(Contact contact, Interner interner) {
    NodeState shared = interner.intern(state(contact));
    state = shared;
    return shared;
  }

  /** True if no record has changed since this state was returned. */
  @SuppressWarnings("ReferenceEquality")
  public boolean hasState(NodeState returned) {
    return state == returned;
  }

  private SortedMap<String, String> labels() {
    int at = find(RecordKey.LABELS);
    return at < 0
        ? Collections.emptySortedMap()
        : RecordFormat.readLabels(records[at].value()).labels();
  }

  /** The owner's models, sorted by name and version. */
  public List<Residency> models() {
    List<Residency> models = new ArrayList<>();
    for (SignedRecord record : records) {
      if (record.key().kind() == RecordKey.Kind.MODEL && record.value().size() > 0) {
        Residency held = RecordFormat.readModel(record.key(), record.value());
        models.add(isEvicted(record, held) ? held.in(Residency.State.EVICTED) : held);
      }
    }
    return models;
  }

  private boolean isEvicted(SignedRecord record, Residency held) {
    int at = find(record.key().ofEviction());
    return held.state() == Residency.State.READY
        && at >= 0
        && records[at].version() > record.version();
  }

  /** As {@link Collections#binarySearch}. */
  private int find(RecordKey key) {
    int low = 0;
    int high = records.length - 1;
    while (low <= high) {
      // Round up: the labels sort first and are rarely wanted.
      int middle = (low + high + 1) >>> 1;
      int order = records[middle].key().compareTo(key);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  private @Nullable SignedRecord insert(SignedRecord record) {
    hash += mix(record);
    int at = find(record.key());
    if (at >= 0) {
      SignedRecord old = records[at];
      records[at] = record;
      hash -= mix(old);
      return old;
    }
    int place = -at - 1;
    SignedRecord[] more = Arrays.copyOf(records, records.length + 1);
    System.arraycopy(records, place, more, place + 1, records.length - place);
    more[place] = record;
    records = more;
    return null;
  }

  private void raiseFloor(long newFloor) {
    if (newFloor <= floor) {
      return;
    }
    floor = newFloor;
    for (SignedRecord record : records) {
      hash -= record.version() < newFloor ? mix(record) : 0;
    }
    records =
        Arrays.stream(records)
            .filter(record -> record.version() >= newFloor)
            .toArray(SignedRecord[]::new);
  }

  /** The finalizer of SplitMix64 (Steele, Lea, Flood, 2014): spreads counters over 64 bits. */
  private static long mix(SignedRecord record) {
    // Include the signature: a node that lost its boot epoch may have reused a version.
    long z = 31 * record.version() + record.id() + 0x9e3779b97f4a7c15L;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
