// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.gossip.swim.paths.LinkList;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The records that this node advertises. Tracks incarnation and versions, and signs a record for
 * each change.
 *
 * <p>A removed model leaves a tombstone for peers that missed the update. Tombstones are compacted
 * in two steps. After every {@value #TOMBSTONES} tombstones, the live records are signed again
 * above a version mark. The previous mark becomes the floor below which all members drop records.
 * By then, the records above that mark have long since spread.
 */
public final class OwnRecords {
  /** Maximum advertised models. The records fit their limit even if all are replaced twice. */
  static final int MAX_MODELS = 512;

  static final int TOMBSTONES = 100;

  private final NodeId self;
  private final RecordAuthority authority;
  private final NavigableMap<RecordKey, Residency> held = new TreeMap<>();
  private final NavigableSet<RecordKey> tombstones = new TreeSet<>();
  private OwnerRecords published = new OwnerRecords();
  private NodeState state;
  private List<NodeId> relays = List.of();
  private @Nullable LinkList links;
  private SignedRecord alive;
  private long incarnation;
  private long lastVersion;
  private long floor;
  private long nextFloor;

  public OwnRecords(NodeId self, int bootEpoch, NodeState initial, RecordAuthority authority) {
    if (bootEpoch < 1) {
      throw new IllegalArgumentException("bootEpoch must be at least 1: " + bootEpoch);
    }
    check(initial);
    this.self = self;
    this.authority = authority;
    this.state = initial;
    this.incarnation = (long) bootEpoch << 32;
    this.lastVersion = incarnation;
    this.floor = incarnation;
    this.nextFloor = incarnation;
    this.alive = signAlive();
  }

  /**
   * Throws {@link IllegalArgumentException}, naming the part, if a state is too large to gossip.
   */
  public static void check(NodeState state) {
    RecordFormat.labels(0, state.labels());
    if (state.models().size() > MAX_MODELS) {
      throw new IllegalArgumentException(
          "models has %d entries, at most %d can be advertised: unload some"
              .formatted(state.models().size(), MAX_MODELS));
    }
    for (Residency residency : state.models()) {
      RecordKey.of(residency);
      RecordFormat.model(residency);
    }
  }

  public SignedRecord alive() {
    return alive;
  }

  public long incarnation() {
    return incarnation;
  }

  public Endpoint mesh() {
    return state.mesh();
  }

  Contact contact() {
    return new Contact(state.mesh(), state.api(), relays, Member.OLDEST_PROTOCOL, Member.PROTOCOL);
  }

  /** The site of this node; empty if it has none. */
  public String site() {
    return state.labels().getOrDefault("site", "");
  }

  public List<NodeId> relays() {
    return relays;
  }

  public boolean dialsOutOnly() {
    return !relays.isEmpty();
  }

  /** Signs the initial labels and model records. The constructor signs the alive record. */
  public List<SignedRecord> announce() {
    List<SignedRecord> records = new ArrayList<>();
    records.add(signLabels());
    publishModels(state, records);
    return records;
  }

  /** Signs a record for each changed part of the state, including the alive record. */
  public List<SignedRecord> publish(NodeState next) {
    check(next);
    List<SignedRecord> records = new ArrayList<>();
    NodeState before = state;
    state = next;
    if (!next.mesh().equals(before.mesh()) || !next.api().equals(before.api())) {
      incarnation++;
      alive = signAlive();
      records.add(alive);
    }
    publishModels(next, records);
    if (!next.labels().equals(before.labels())) {
      records.add(signLabels());
    }
    if (tombstones.size() >= TOMBSTONES) {
      compactTombstones(records);
    }
    return records;
  }

  /** Signs the labels with a list of links, or without one. */
  public SignedRecord publishLinks(@Nullable LinkList list) {
    links = list;
    return signLabels();
  }

  /** Signs an alive record with the given relays. */
  public SignedRecord publishRelays(List<NodeId> others) {
    relays = List.copyOf(others);
    return raiseIncarnation(incarnation);
  }

  /** Signs an alive record with an incarnation above the suspected one. */
  public SignedRecord raiseIncarnation(long suspected) {
    incarnation = Math.max(incarnation, suspected) + 1;
    alive = signAlive();
    return alive;
  }

  /** Returns this node's entry for the membership view. */
  public Member member(boolean left, Coordinate coordinate) {
    Member.Status status = left ? Member.Status.LEFT : Member.Status.ALIVE;
    NodeState shown = published.state(contact());
    return new Member(
        self, status, incarnation, shown, 0, Reachability.DIRECT, coordinate, contact().relaying());
  }

  /** The labels and model records published in this boot epoch. */
  public OwnerRecords published() {
    return published;
  }

  /**
   * True if this record of the local node, assuming a valid signature, comes from another process
   * with an equal or higher boot epoch. Either the epoch file was lost or restored, or the key is
   * in use twice.
   */
  public boolean isForeign(SignedRecord record) {
    if (record.epoch() != epoch()) {
      return record.epoch() > epoch();
    }
    return switch (record.key().kind()) {
      case ALIVE ->
          record.version() > incarnation
              || (record.version() == incarnation && !record.equals(alive));
      case LEAVE -> true;
      case LABELS, MODEL -> {
        SignedRecord mine = published.ofVersion(record.version());
        boolean neverPublished =
            mine == null && !published.has(record.key()) && record.version() >= floor;
        yield record.version() > lastVersion
            || (mine != null && !mine.equals(record))
            || (neverPublished && record.value().size() > 0);
      }
    };
  }

  /** Starts a boot epoch above the given one and signs all records again. */
  public List<SignedRecord> startEpochAbove(int foreign) {
    incarnation = ((long) Math.max(epoch(), foreign) + 1) << 32;
    lastVersion = incarnation;
    floor = incarnation;
    nextFloor = incarnation;
    tombstones.clear();
    published = new OwnerRecords();
    alive = signAlive();
    List<SignedRecord> records = new ArrayList<>();
    records.add(alive);
    records.add(signLabels());
    held.forEach((key, model) -> signModel(key, model, null, records));
    return records;
  }

  public int epoch() {
    return (int) (incarnation >>> 32);
  }

  public SignedRecord leave() {
    return SignedRecord.sign(self, RecordKey.LEAVE, incarnation, Bytes.EMPTY, authority);
  }

  private void publishModels(NodeState next, List<SignedRecord> records) {
    NavigableMap<RecordKey, Residency> wanted = new TreeMap<>();
    next.models().forEach(model -> wanted.put(RecordKey.of(model), model));
    List<RecordKey> removed = new ArrayList<>(held.keySet());
    removed.removeAll(wanted.keySet());
    for (RecordKey key : removed) {
      held.remove(key);
      tombstones.add(key);
      records.add(sign(key, Bytes.EMPTY));
    }
    wanted.forEach((key, model) -> {
      Residency before = held.put(key, model);
      if (!model.equals(before)) {
        tombstones.remove(key);
        signModel(key, model, before, records);
      }
    });
  }

  /** Signs a model's changes. An eviction is a separate record beside the READY record. */
  private void signModel(
      RecordKey key, Residency model, @Nullable Residency before, List<SignedRecord> records) {
    boolean evicted = model.state() == Residency.State.EVICTED;
    if (!evicted || !model.in(Residency.State.READY).equals(before)) {
      records.add(sign(key, RecordFormat.model(model)));
    }
    if (evicted) {
      records.add(sign(key.ofEviction(), Bytes.EMPTY));
    }
  }

  private void compactTombstones(List<SignedRecord> records) {
    tombstones.clear();
    floor = nextFloor;
    nextFloor = lastVersion + 1;
    held.forEach((key, model) -> signModel(key, model, null, records));
    records.add(signLabels());
  }

  private SignedRecord signAlive() {
    return SignedRecord.sign(
        self, RecordKey.ALIVE, incarnation, RecordFormat.alive(contact()), authority);
  }

  /** The list of links gets the room that the other labels leave. */
  private SignedRecord signLabels() {
    NavigableMap<String, String> labels = new TreeMap<>(state.labels());
    labels.remove(LinkList.LABEL);
    int room = RecordFormat.roomForLabel(labels, LinkList.LABEL);
    if (links != null && room >= 2) {
      labels.put(LinkList.LABEL, links.encode(room));
    }
    return sign(RecordKey.LABELS, RecordFormat.labels(floor, labels));
  }

  private SignedRecord sign(RecordKey key, Bytes value) {
    lastVersion++;
    return SignedRecord.sign(self, key, lastVersion, value, authority);
  }
}
