// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.MutableSwimCounters;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Contact;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.OwnerRecords;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.gossip.swim.records.RecordFormat;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import io.rhizome.gossip.swim.spread.Dissemination;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The other members and their status transitions. {@code i} is a member's latest known incarnation:
 *
 * <pre>
 * from            on                                              to
 * unknown         valid alive record, newer than any tombstone    ALIVE
 * ALIVE           suspect(i) from enough distinct members         SUSPECT
 * SUSPECT         one minute without an open suspicion            ALIVE
 * SUSPECT, ALIVE  suspicion times out, suspect(i) from enough     DEAD
 *                 members, and no direct ack in the meantime
 * DEAD, LEFT      alive(&gt; i)                                      ALIVE
 * ALIVE, SUSPECT, leave(&gt;= i)                                     LEFT
 *   DEAD
 * DEAD, LEFT      forgetAfterMillis in that status, or the table  unknown, tombstone at i
 *                 is full and a new member joins
 * </pre>
 *
 * <p>Two distinct suspicion sources are required, unless this node receives packets from no other
 * member. So one slow, badly connected or hostile member cannot change another's status. A single
 * source does affect {@link PeerLink} at once, within the limits of {@link UnconfirmedSuspicions},
 * because routing around a member is cheap. A member that keeps refuting suspicions stays SUSPECT
 * and usable, so the view does not flap. This follows the cut detection of L. Suresh et al.,
 * "Stable and Consistent Membership at Scale with Rapid", ATC 2018, without its quorum, which a
 * partitioned edge site lacks.
 *
 * <p>Only near members (see {@link SiteMap}) count as possible sources. A metered member dies of
 * one unrefuted suspicion, since its site may have no second witness and confirmations would cross
 * the link.
 *
 * <p>Suspicions of another incarnation or of a departed member are ignored. An alive record of a
 * dead or tombstoned incarnation is answered with a challenge, so that its owner can refute. An
 * alive record with a higher boot epoch discards all earlier records of the member.
 */
public final class MemberTable {
  /** The time without an open suspicion after which a suspect becomes ALIVE again. */
  static final long CALM_NANOS = 60_000_000_000L;

  private final GossipConfig config;
  private final NodeId self;
  private final RecordAuthority authority;
  private final RecordVerifier verifier;
  private final Dissemination dissemination;
  private final MutableSwimCounters counters;
  private final PeerIndex peers = new PeerIndex();
  private final UsableMembers usable = new UsableMembers();
  private final LinkTracker links;
  private final SiteMap sites;
  private final Set<Peer> watched = new LinkedHashSet<>();
  private final Set<Peer> announcers = new LinkedHashSet<>();
  private final MemberTombstones tombstones = new MemberTombstones();
  private final RecentSenders recentSenders = new RecentSenders();
  private final UnconfirmedSuspicions unconfirmed = new UnconfirmedSuspicions();
  private long nextNanos;
  private boolean nextKnown;
  private long changes;

  public MemberTable(
      GossipConfig config,
      NodeId self,
      RecordAuthority authority,
      RecordVerifier verifier,
      Dissemination dissemination,
      MutableSwimCounters counters) {
    this.config = config;
    this.self = self;
    this.authority = authority;
    this.verifier = verifier;
    this.dissemination = dissemination;
    this.counters = counters;
    this.links = new LinkTracker(usable, config.probeIntervalNanos());
    this.sites = new SiteMap(self, usable);
  }

  public @Nullable Peer get(NodeId id) {
    Peer peer = peers.get(id.prefix());
    return peer != null && peer.id.equals(id) ? peer : null;
  }

  /** Returns the member with this id prefix, or null. */
  public @Nullable Peer get(long prefix) {
    return peers.get(prefix);
  }

  /** All members but this node. */
  public PeerIndex all() {
    return peers;
  }

  /** The alive and suspect members. */
  public UsableMembers usable() {
    return usable;
  }

  /** Returns the lists of links that usable members announce. */
  public SortedMap<NodeId, LinkList> linkLists() {
    SortedMap<NodeId, LinkList> lists = new TreeMap<>();
    announcers.removeIf(peer -> peer.records.links() == null);
    for (Peer peer : announcers) {
      LinkList list = peer.records.links();
      if (list != null && peer.status.usable()) {
        lists.put(peer.id, list);
      }
    }
    return lists;
  }

  /** The reachability and round-trip times of the members. */
  public LinkTracker links() {
    return links;
  }

  /** The number of usable members, including this node. */
  public int usableCount() {
    return usable.size() + 1;
  }

  /** The number of usable members that are not metered, including this node. */
  public int nearCount() {
    return usableCount() - usable.meteredCount();
  }

  /** The sites of the members. */
  public SiteMap sites() {
    return sites;
  }

  /** True if the node is a member across a metered link. */
  public boolean isMetered(NodeId id) {
    Peer peer = get(id);
    return peer != null && peer.metered;
  }

  /** Returns the dead and departed members that are metered, or those that are near. */
  public List<Peer> unusable(boolean metered) {
    return watched.stream()
        .filter(peer -> !peer.status.usable() && peer.metered == metered)
        .toList();
  }

  /** Returns the suspicions and leave records of near members, if open or ended since that time. */
  public List<Message> recentNearEnds(long sinceNanos) {
    List<Message> ends = new ArrayList<>();
    for (Peer peer : watched) {
      if (!peer.metered && (peer.status.usable() || peer.sinceNanos >= sinceNanos)) {
        Suspicion suspicion = peer.suspicion;
        if (peer.status == Status.LEFT) {
          ends.add(new Message.Statement(peer.latestRecord()));
        } else if (suspicion != null) {
          suspicion.messages().forEach(message -> ends.add(new Message.Suspect(message)));
        }
      }
    }
    return ends;
  }

  /** A counter that increases with every change to the view. */
  public long changes() {
    return changes + links.changes();
  }

  /** Returns the incarnation in a member's tombstone, or -1 if it has none. */
  public long tombstoneIncarnation(long prefix) {
    return tombstones.incarnation(prefix);
  }

  /** Returns the challenge or leave record that a member needs to refute, or null. */
  public @Nullable Message correctionFor(NodeId id) {
    Peer peer = get(id);
    if (peer == null) {
      long incarnation = tombstoneIncarnation(id.prefix());
      return incarnation < 0 ? null : new Message.Challenge(id, incarnation);
    }
    SignedRecord leave = peer.leave();
    if (peer.status == Status.LEFT) {
      return leave == null ? null : new Message.Statement(leave);
    }
    return peer.suspicion == null ? null : new Message.Challenge(id, peer.incarnation());
  }

  /**
   * Returns the reply to a stale alive record, or null. For the current incarnation this is any
   * open challenge. For an older one it is the owner's latest record, if the owner is unusable or
   * has a later boot epoch. Only such a signed record can make a node raise a lost boot epoch.
   */
  private @Nullable Message correctionFor(SignedRecord stale) {
    Peer peer = get(stale.owner());
    SignedRecord last = peer == null ? tombstones.get(stale.owner()) : peer.latestRecord();
    if (last == null || stale.version() == last.version()) {
      return correctionFor(stale.owner());
    }
    boolean unusable = peer == null || !peer.status.usable();
    return unusable || stale.epoch() < last.epoch() ? new Message.Statement(last) : null;
  }

  /** True if this incarnation of an alive record's owner, or a later one, is known already. */
  private boolean isStale(SignedRecord alive) {
    Peer peer = get(alive.owner());
    return alive.version()
        <= (peer == null ? tombstoneIncarnation(alive.owner().prefix()) : peer.incarnation());
  }

  /** True if a node is no member, and its alive record would not make it one. */
  private boolean ignores(NodeId node) {
    return get(node) == null && sites.isAtOtherLeaf(node) && sites.ignoresLeaves();
  }

  /**
   * Applies another member's alive record.
   *
   * @return a reply for the sender, or null
   */
  public @Nullable Message onAlive(long now, SignedRecord record, SwimOutput out) {
    if (isStale(record)) {
      return correctionFor(record);
    }
    if (ignores(record.owner()) || !verifier.isGenuine(record)) {
      return null;
    }
    Peer peer = get(record.owner());
    Contact contact;
    try {
      contact = RecordFormat.readAlive(record.value());
    } catch (IllegalArgumentException e) {
      counters.recordsRejected++;
      return null;
    }
    if (peer == null) {
      addMember(now, record, contact, out);
    } else {
      renew(now, peer, record, contact, out);
    }
    return null;
  }

  private void addMember(long now, SignedRecord record, Contact contact, SwimOutput out) {
    if (peers.get(record.owner().prefix()) != null) {
      counters.recordsRejected++;
      return;
    }
    if (peers.size() >= config.maxMembers() && !forgetOldestUnusable()) {
      counters.recordsOverCap++;
      return;
    }
    tombstones.remove(record.owner());
    Peer peer = new Peer(record, contact, now);
    sites.classify(peer);
    peers.add(peer);
    usable.add(peer);
    spread(record, null);
    out.onEvent(new SwimEvent.Joined(record.owner(), contact.mesh()));
  }

  private void renew(long now, Peer peer, SignedRecord record, Contact contact, SwimOutput out) {
    Status before = peer.status;
    boolean restarted = record.epoch() != peer.epoch();
    if (restarted) {
      peer.records = new OwnerRecords();
      links.resetRoundTrip(peer);
      usable.countRestart();
    } else {
      peer.refutedNanos = now;
    }
    SignedRecord replaced = peer.alive();
    peer.setAlive(record, contact);
    peer.suspicion = null;
    peer.lastSuspectedNanos = now;
    if (!before.usable() || restarted) {
      setStatus(now, peer, Status.ALIVE);
    }
    usable.onRecordsChanged(peer);
    updateWatched(peer);
    spread(record, replaced);
    links.onRefuted(peer, out);
    if (before == Status.SUSPECT && restarted) {
      out.onEvent(new SwimEvent.Cleared(peer.id));
    } else if (!before.usable()) {
      out.onEvent(new SwimEvent.Joined(peer.id, contact.mesh()));
    }
  }

  /** Applies another member's leave record. */
  public void onLeave(long now, SignedRecord record, SwimOutput out) {
    Peer peer = get(record.owner());
    if (peer == null || peer.status == Status.LEFT || record.version() < peer.incarnation()) {
      return;
    }
    if (!verifier.isGenuine(record)) {
      return;
    }
    peer.setLeave(record);
    peer.suspicion = null;
    setStatus(now, peer, Status.LEFT);
    updateWatched(peer);
    spread(record, peer.alive());
    out.onEvent(new SwimEvent.Departed(peer.id));
  }

  /**
   * Applies a suspect message whose source and target are both other members.
   *
   * @return true if the message opened a new suspicion
   */
  public boolean onSuspectMessage(long now, SuspectMessage suspectMessage, SwimOutput out) {
    Peer peer = get(suspectMessage.target());
    if (peer == null
        || !peer.status.usable()
        || peer.incarnation() != suspectMessage.incarnation()) {
      return false;
    }
    Suspicion before = peer.suspicion;
    if (suspectMessage.source().equals(suspectMessage.target())
        || (before != null && !before.isWanted(suspectMessage.source()))) {
      return false;
    }
    if (!verifier.isGenuine(suspectMessage)) {
      return false;
    }
    Peer source = get(suspectMessage.source());
    if (before == null && !unconfirmed.isBelowLimit(suspectMessage.source(), usableCount())) {
      counters.suspicionsIgnored++;
    } else if (source != null && !unconfirmed.discredits(source, usableCount())) {
      links.onSuspected(now, peer, out);
    }
    addSuspicion(now, peer, suspectMessage, out);
    dissemination.add(suspectMessage);
    return before == null;
  }

  /**
   * Suspects a member that failed a local probe. Does nothing if the member just refuted a
   * suspicion, which limits the traffic caused by a badly connected member.
   *
   * @param spread true to gossip the suspicion
   */
  public void suspectMember(long now, Peer peer, boolean spread, SwimOutput out) {
    Suspicion suspicion = peer.suspicion;
    if (!peer.status.usable()
        || (suspicion != null && !suspicion.isWanted(self))
        || now - peer.refutedNanos < config.suspicionNanos(usableCount())) {
      return;
    }
    SuspectMessage own = SuspectMessage.sign(peer.id, peer.incarnation(), self, authority);
    addSuspicion(now, peer, own, out);
    if (spread) {
      dissemination.add(own);
    }
  }

  private void addSuspicion(long now, Peer peer, SuspectMessage suspectMessage, SwimOutput out) {
    Suspicion suspicion = peer.suspicion;
    if (suspicion == null) {
      long least = RemoteTimeouts.suspicionNanos(peer);
      suspicion =
          peer.metered
              ? Suspicion.raiseMetered(now, least)
              : Suspicion.raise(now, config, nearCount(), least);
      peer.suspicion = suspicion;
    }
    suspicion.add(suspectMessage);
    if (suspicion.sourceCount() >= requiredSources(now, peer)) {
      peer.lastSuspectedNanos = now;
      if (peer.status == Status.ALIVE) {
        setStatus(now, peer, Status.SUSPECT);
        out.onEvent(new SwimEvent.Suspected(peer.id, suspectMessage.source()));
      }
    }
    updateWatched(peer);
  }

  /** Two sources are required, unless only the suspect has recently sent packets to this node. */
  private int requiredSources(long now, Peer suspect) {
    long since = now - config.suspicionNanos(usableCount());
    return nearCount() > 2 && recentSenders.receivedSince(since, suspect.id) ? 2 : 1;
  }

  /**
   * Expires suspicions and removes members that died or left long ago.
   *
   * @param challenge sends a challenge to a suspect
   */
  public void onTick(long now, Consumer<Peer> challenge, SwimOutput out) {
    if (now - nextDeadlineNanos(Long.MAX_VALUE) < 0) {
      return;
    }
    for (Peer peer : new ArrayList<>(watched)) {
      Suspicion suspicion = peer.suspicion;
      if (!peer.status.usable()) {
        if (now - peer.sinceNanos >= config.forgetAfterNanos()) {
          forget(peer);
        }
      } else if (suspicion != null) {
        advanceSuspicion(now, peer, suspicion, challenge, out);
      } else if (now - peer.lastSuspectedNanos >= CALM_NANOS) {
        if (peer.status == Status.SUSPECT) {
          setStatus(now, peer, Status.ALIVE);
          out.onEvent(new SwimEvent.Cleared(peer.id));
        }
        updateWatched(peer);
      }
    }
    nextKnown = false;
  }

  private void advanceSuspicion(
      long now, Peer peer, Suspicion suspicion, Consumer<Peer> challenge, SwimOutput out) {
    suspicion.restartAt(peer.link.answeredNanos());
    if (suspicion.isExpired(now)) {
      if (peer.metered || suspicion.sourceCount() >= requiredSources(now, peer)) {
        setStatus(now, peer, Status.DEAD);
        updateWatched(peer);
        counters.membersDied++;
        out.onEvent(new SwimEvent.Died(peer.id));
      } else {
        peer.suspicion = null;
        links.onRefuted(peer, out);
        updateWatched(peer);
      }
    } else if (suspicion.isChallengeDue(now)) {
      suspicion.onChallenged();
      challenge.accept(peer);
    }
  }

  /** The time at which {@link #onTick} is due, unless the table changes. */
  public long nextDeadlineNanos(long fallback) {
    if (!nextKnown) {
      nextNanos = Long.MAX_VALUE;
      for (Peer peer : watched) {
        Suspicion suspicion = peer.suspicion;
        if (!peer.status.usable()) {
          nextNanos = Math.min(nextNanos, peer.sinceNanos + config.forgetAfterNanos());
        } else if (suspicion != null) {
          nextNanos = Math.min(nextNanos, suspicion.nextNanos());
        } else {
          nextNanos = Math.min(nextNanos, peer.lastSuspectedNanos + CALM_NANOS);
        }
      }
      nextKnown = true;
    }
    return Math.min(fallback, nextNanos);
  }

  /** Records an authenticated packet if its sender is a member. */
  public void onPacket(long now, PacketSource from) {
    Peer peer = get(from.id());
    if (peer != null) {
      sites.onHeard(now, peer);
      if (!peer.metered) {
        recentSenders.onPacket(now, peer.id);
      }
      if (from.link() == PacketSource.Link.STREAM) {
        peer.link.onStreamSeen(now);
      }
    }
  }

  /** Applies another member's labels or model record. */
  public void onRecord(SignedRecord record) {
    Peer peer = get(record.owner());
    if (peer == null || record.epoch() != peer.epoch() || !verifier.accepts(record, peer.records)) {
      return;
    }
    SignedRecord replaced;
    try {
      replaced = peer.records.put(record);
    } catch (IllegalArgumentException e) {
      counters.recordsRejected++;
      return;
    }
    if (peer.records.links() != null) {
      announcers.add(peer);
    }
    usable.onRecordsChanged(peer);
    spread(record, replaced);
  }

  private void setStatus(long now, Peer peer, Status to) {
    if (peer.status != to) {
      peer.status = to;
      peer.sinceNanos = now;
      if (to.usable()) {
        usable.add(peer);
      } else {
        usable.remove(peer);
      }
    }
    changes++;
  }

  /** Updates the set of members that {@link #onTick} must check. */
  private void updateWatched(Peer peer) {
    unconfirmed.update(peer);
    boolean calm = peer.status == Status.ALIVE && peer.suspicion == null;
    if (calm || peers.get(peer.prefix) == null) {
      watched.remove(peer);
    } else {
      watched.add(peer);
    }
    nextKnown = false;
  }

  private void spread(SignedRecord record, @Nullable SignedRecord replaced) {
    dissemination.spreadReceived(record, replaced);
    changes++;
  }

  private boolean forgetOldestUnusable() {
    Peer oldest = null;
    for (Peer peer : watched) {
      if (!peer.status.usable() && (oldest == null || peer.sinceNanos < oldest.sinceNanos)) {
        oldest = peer;
      }
    }
    if (oldest != null) {
      forget(oldest);
    }
    return oldest != null;
  }

  /** Classifies all members again, and drops those that this node no longer follows. */
  public void reviewSites() {
    sites.classifyAll(peers);
    if (sites.ignoresLeaves()) {
      peers.ordered().stream().filter(peer -> peer.leaf).toList().forEach(this::drop);
    }
  }

  private void forget(Peer peer) {
    drop(peer);
    tombstones.add(peer.latestRecord());
  }

  private void drop(Peer peer) {
    // Ends the probes and the bridge that still refer to the member.
    peer.status = peer.status.usable() ? Status.DEAD : peer.status;
    peers.remove(peer);
    announcers.remove(peer);
    usable.remove(peer);
    sites.remove(peer);
    updateWatched(peer);
    peer.records.ascending().forEach(dissemination.lazyPush()::forget);
    changes++;
  }
}
