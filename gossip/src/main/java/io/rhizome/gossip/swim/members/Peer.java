// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.gossip.swim.port.Interner;
import io.rhizome.gossip.swim.records.Contact;
import io.rhizome.gossip.swim.records.OwnerRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import org.jspecify.annotations.Nullable;

/** The local state for one other member. Only {@link MemberTable} changes the status. */
public final class Peer {
  public final NodeId id;

  /** The id prefix, cached for fast searches. */
  public final long prefix;

  public final PeerLink link = new PeerLink();
  public final LateAcks lateAcks = new LateAcks();
  private SignedRecord alive;
  private @Nullable SignedRecord leave;
  private long incarnation;
  public Contact contact;

  /** The labels and model records of the current boot epoch. */
  public OwnerRecords records = new OwnerRecords();

  public Member.Status status = Member.Status.ALIVE;
  public long sinceNanos;
  public long rttNanos = -1;

  /** The member's site; null if it is this node's. */
  public @Nullable RemoteSite site;

  /** True if the member lies across a metered link. Only {@link UsableMembers} changes it. */
  public boolean metered;

  /** True if the member's site is a leaf, and not this node's. Only {@link SiteMap} changes it. */
  public boolean leaf;

  /** The time at which this node last began a probe of the member. */
  public long probedNanos = Long.MIN_VALUE / 2;

  /** The coordinate from the last ack; null before the first. */
  public @Nullable Coordinate coordinate;

  /** The round-trip time that last triggered a view change. */
  long shownRttNanos = -1;

  /** The reachability published in the view. */
  public Reachability shownReachability = Reachability.DIRECT;

  /**
   * The reachability by the lists of links, if this node leaves it to the member's neighbours to
   * probe it; otherwise null. Only {@link LinkTracker} changes it.
   */
  @Nullable Reachability byLists;

  /** The round trip of the path that the lists give; -1 if they give none. */
  long pathRttNanos = -1;

  private @Nullable LinkDelay delay;

  /** The index in {@link UsableMembers}; -1 if the member is not usable. */
  public int usableIndex = -1;

  /** The member's contribution to {@link RangeSums}. */
  int summed;

  /** The open suspicion or, for a dead member, the one that timed out. */
  public @Nullable Suspicion suspicion;

  /** The only suspicion source, as counted by {@link UnconfirmedSuspicions}. */
  @Nullable NodeId soleSource;

  /** The time of the last confirmed suspicion. The member stays suspect for a while after it. */
  long lastSuspectedNanos;

  /** The time at which the incarnation last increased within a boot epoch. */
  long refutedNanos = Long.MIN_VALUE / 2;

  /** The time at which anti-entropy last challenged the member. */
  public long lastChallengedNanos = Long.MIN_VALUE / 2;

  /** The member's entry in the latest view; null before the first. */
  private @Nullable Member shown;

  public Peer(SignedRecord alive, Contact contact, long nowNanos) {
    this.id = alive.owner();
    this.prefix = id.prefix();
    this.alive = alive;
    this.incarnation = alive.version();
    this.contact = contact;
    this.sinceNanos = nowNanos;
  }

  /** True if the member is out of direct reach in a sparse mesh, so that others watch it. */
  public boolean isDistant() {
    return byLists != null;
  }

  /** The measurements of the direct link. They take memory only from their first use. */
  public LinkDelay delay() {
    if (delay == null) {
      delay = new LinkDelay();
    }
    return delay;
  }

  /** The newest incarnation seen. */
  public long incarnation() {
    return incarnation;
  }

  /** The latest alive record. */
  public SignedRecord alive() {
    return alive;
  }

  /** The leave record received after the latest alive record, or null. */
  public @Nullable SignedRecord leave() {
    return leave;
  }

  /** Stores an alive record with a higher incarnation. */
  void setAlive(SignedRecord record, Contact newContact) {
    alive = record;
    leave = null;
    incarnation = record.version();
    contact = newContact;
    shown = null;
  }

  /** Stores a leave record. */
  void setLeave(SignedRecord record) {
    leave = record;
    incarnation = Math.max(incarnation, record.version());
  }

  /** The latest alive or leave record. */
  SignedRecord latestRecord() {
    SignedRecord leaveRecord = leave;
    return leaveRecord == null || leaveRecord.version() < alive.version() ? alive : leaveRecord;
  }

  /** True if the node is a source of the member's suspicion. */
  public boolean isSuspectedBy(NodeId source) {
    Suspicion open = suspicion;
    return open != null && open.hasSource(source);
  }

  int epoch() {
    return alive.epoch();
  }

  public boolean dialsOutOnly() {
    return !contact.relays().isEmpty();
  }

  /** The site in the member's labels; empty if it has none. */
  public String site() {
    return records.state(contact).labels().getOrDefault("site", "");
  }

  /** True if the site has a name, and the member is in it. */
  public boolean isIn(String site) {
    return !site.isEmpty() && site.equals(site());
  }

  /** Returns the member's entry for the membership view; the same object until it changes. */
  @SuppressWarnings("ReferenceEquality") // An equal value that is new only costs a new entry.
  public Member member(Interner interner) {
    Reachability reachability = status.usable() ? shownReachability : Reachability.NONE;
    long roundTripNanos = pathRttNanos < 0 ? rttNanos : pathRttNanos;
    Member last = shown;
    if (last == null
        || !records.hasState(last.state())
        || last.status() != status
        || last.incarnation() != incarnation
        || last.rttNanos() != roundTripNanos
        || last.reachability() != reachability
        || last.coordinate() != coordinate) {
      contact = interner.intern(contact);
      NodeState state = records.sharedState(contact, interner);
      last =
          new Member(
              id,
              status,
              incarnation,
              state,
              roundTripNanos,
              reachability,
              coordinate,
              interner.intern(contact.relaying()),
              contact.protocolMax());
      shown = last;
    }
    return last;
  }
}
