// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RecordVerifier;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.Interner;
import io.rhizome.gossip.swim.port.MutableSwimCounters;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.gossip.swim.port.SwimCounters;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.NodeIdResolver;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import io.rhizome.gossip.swim.spread.Dissemination;
import io.rhizome.gossip.swim.spread.PacketPacker;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The membership protocol of one node: SWIM (Das, Gupta, Motivala, 2002) with suspicion, voluntary
 * leave, signed records and anti-entropy. This state machine owns no thread, clock, socket or file.
 * Its driver passes in the time, calls {@link #onTick} by {@link #nextDeadlineNanos}, and
 * implements {@link SwimOutput}.
 *
 * <p>This class dispatches messages and ticks to the components:
 *
 * <ul>
 *   <li>{@link FailureDetector} probes members.
 *   <li>{@link MemberTable} tracks their status, and {@code LinkTracker} their reachability.
 *   <li>{@link OwnRecords} and {@link OwnIncarnation} maintain this node's advertised state.
 *   <li>{@link RecordVerifier} checks signatures.
 *   <li>{@link Dissemination} spreads updates, and {@link AntiEntropy} repairs losses.
 *   <li>{@link Bridges} takes their place across metered links.
 *   <li>{@link LinkState} finds paths to the members that are out of direct reach.
 *   <li>{@link SeedContact} joins the mesh.
 *   <li>{@link RelaySelector} picks relays if this node cannot be reached directly.
 * </ul>
 *
 * <p>All state about other members is discarded after a long suspension. Not thread-safe.
 */
public final class Swim {
  /** Maximum number of former members used as seeds after a long suspension. */
  private static final int MAX_REJOIN_SEEDS = 16;

  /** The interval at which links are classified and the metered ones are reviewed. */
  private static final long REVIEW_NANOS = 1_000_000_000L;

  private final NodeId self;
  private final GossipConfig config;
  private final Random random;
  private final RecordAuthority authority;
  private final MutableSwimCounters counters = new MutableSwimCounters();
  private final OwnRecords own;
  private final OwnIncarnation incarnation;
  private final RecordVerifier verifier;
  private final SeedContact seeds;

  /*
   * The components from here on hold peer state and are recreated after a long suspension.
   */
  private Dissemination dissemination;
  private MemberTable table;
  private PacketSender sender;
  private AntiEntropy antiEntropy;
  private RelaySelector relaySelector;
  private FailureDetector detector;
  private GossipSchedule schedule;
  private Bridges bridges;
  private LinkState linkState;

  private SiteLinks links = SiteLinks.ONE_SITE;
  private long reviewNanos = Long.MAX_VALUE;

  /** The updates that the current call has spread, which the bridges get at its end. */
  private final List<Update> updates = new ArrayList<>();

  private record Update(Message message, NodeId author) {}

  private Interner interner = Interner.NONE;
  private RelayAdvice relayAdvice = RelayAdvice.NONE;
  private boolean left;
  private boolean alone = true;
  private long ownChanges;
  private long dueNanos;

  /** The most recently published alive record. */
  private @Nullable SignedRecord lastAlive;

  private @Nullable MembershipView view;
  private long viewedChanges;

  /**
   * Creates a node that knows no other members.
   *
   * @param bootEpoch at least 1 and higher than at any earlier start; after a lost or restored
   *     disk, the node learns its old epoch from the mesh and raises this one
   * @param initial the state to advertise
   * @param authority signs and verifies records
   * @param random the only source of randomness
   * @throws IllegalArgumentException if the state is too large
   */
  public Swim(
      long nowNanos,
      NodeId self,
      int bootEpoch,
      NodeState initial,
      GossipConfig config,
      RecordAuthority authority,
      Random random) {
    this.self = self;
    this.config = config;
    this.random = random;
    this.authority = authority;
    this.own = new OwnRecords(self, bootEpoch, initial, authority);
    this.verifier = new RecordVerifier(authority, counters);
    this.incarnation =
        new OwnIncarnation(nowNanos, own, verifier, config.probeIntervalNanos(), this::announce);
    this.seeds = new SeedContact(config, random);
    resetPeerState(nowNanos);
    spreadOwnRecord(own.alive());
    own.announce().forEach(this::spreadOwnRecord);
  }

  private void resetPeerState(long now) {
    dissemination = new Dissemination();
    table = new MemberTable(config, self, authority, verifier, dissemination, counters);
    sender = new PacketSender(config, own, table, dissemination);
    antiEntropy = new AntiEntropy(self, own, table, random);
    relaySelector = new RelaySelector(table, () -> relayAdvice, now);
    table.sites().setLinks(links);
    bridges = new Bridges(self, own, random, table, sender);
    dissemination.onUpdate(this::onUpdate);
    linkState = new LinkState(self, own, random, table, sender, this::spreadLinks, now);
    dissemination.onNews(linkState::onNews);
    detector =
        new FailureDetector(
            config,
            self,
            random,
            table,
            sender,
            antiEntropy,
            relaySelector,
            bridges,
            linkState,
            now);
    schedule = new GossipSchedule(config, random, table, sender, dissemination, antiEntropy, now);
    alone = true;
    dueNanos = now;
  }

  /**
   * Resets and rejoins if this node was suspended for longer than peers remember dead members,
   * since nothing would correct its stale entries. Former members become seeds, and a new
   * incarnation refutes any suspicions raised in the meantime.
   */
  private void rejoinAfterSuspension(long now, SwimOutput out) {
    long late = now - dueNanos;
    if (late < config.forgetAfterNanos()) {
      return;
    }
    List<Peer> known = table.usable().sample(random, MAX_REJOIN_SEEDS, peer -> true);
    ownChanges += table.changes() + 1;
    resetPeerState(now);
    own.published().ascending().forEach(record -> dissemination.spreadOwn(record, null));
    announce(now, List.of(own.publishRelays(relaySelector.relays())));
    seeds.joinAgain(now, known.stream().map(peer -> peer.contact.mesh()).toList());
    out.onEvent(new SwimEvent.StartedAfresh(late));
  }

  /** Sets the source of sites and metered links. Until then, all members are in one site. */
  public void setLinks(long nowNanos, SiteLinks siteLinks) {
    links = siteLinks;
    table.sites().setLinks(siteLinks);
    reviewNanos = nowNanos;
  }

  /** Lets the views of this node share the members' states with other nodes of the process. */
  public void setInterner(Interner shared) {
    interner = shared;
  }

  /** Sets the seeds. They are contacted from the next tick on; see {@link SeedContact}. */
  public void join(long nowNanos, List<Endpoint> seedAddresses) {
    List<Endpoint> others = new ArrayList<>(seedAddresses);
    others.removeIf(own.mesh()::equals);
    seeds.join(nowNanos, others);
  }

  /**
   * Sets the source of addresses at which members that are out of contact may be, and tries them
   * from the next tick on. Each attempt asks the source for a few; see {@link SeedContact}.
   */
  public void search(long nowNanos, Supplier<List<Endpoint>> leads) {
    seeds.search(nowNanos, leads);
  }

  /**
   * Advertises a new state of this node.
   *
   * @throws IllegalArgumentException if the state is too large, naming the part; nothing changes
   */
  public void publish(long nowNanos, NodeState state) {
    own.publish(state).forEach(this::spreadOwnRecord);
    ownChanges++;
    schedule.announceNow(nowNanos);
    forwardUpdates(nowNanos, null);
  }

  /** Throws {@link IllegalArgumentException} if {@link #publish} would reject the state. */
  public static void check(NodeState state) {
    OwnRecords.check(state);
  }

  /** Leaves the mesh permanently. Notifies some members now and more on later ticks. */
  public void leave(long nowNanos, SwimOutput out) {
    left = true;
    ownChanges++;
    SignedRecord leave = own.leave();
    bridges.leave(nowNanos, leave, out);
    spreadOwnRecord(leave);
    schedule.push(nowNanos, 3 * config.gossipFanout(), out);
  }

  /**
   * Probes a member immediately because a request could not reach it. Its reachability is then
   * updated within a second.
   */
  public void probeNow(long nowNanos, NodeId id) {
    Peer peer = table.get(id);
    if (!left && peer != null && peer.status.usable()) {
      detector.probe(nowNanos, peer);
    }
  }

  /** Sets what the driver knows about relays. Takes effect at a later tick. */
  public void adviseRelays(RelayAdvice advice) {
    relayAdvice = advice;
  }

  /** Reports that the stream to a member has ended. One to a relay is opened again. */
  public void onStreamLost(NodeId peer) {
    relaySelector.onStreamLost(peer);
  }

  /** True if the leave record has been fully gossiped, or no member is left to receive it. */
  public boolean hasLeft() {
    return left && (!dissemination.isUrgent() || table.nearCount() == 1);
  }

  /** Returns a resolver for the id prefixes of this node and its known members. */
  public NodeIdResolver idResolver() {
    return this::find;
  }

  private @Nullable NodeId find(long prefix) {
    if (prefix == self.prefix()) {
      return self;
    }
    Peer peer = table.get(prefix);
    return peer == null ? null : peer.id;
  }

  /** Handles an authenticated packet and batches the replies to its sender. */
  public void onPacket(long nowNanos, PacketSource from, List<Message> packet, SwimOutput out) {
    if (left) {
      return;
    }
    if (from.id().equals(self)) {
      onPacketInOwnName(nowNanos, from, packet, out);
      return;
    }
    rejoinAfterSuspension(nowNanos, out);
    table.onPacket(nowNanos, from);
    PacketPacker answers = new PacketPacker(PacketSender.replyTo(from, out));
    boolean pinged = false;
    for (Message message : packet) {
      pinged |= message instanceof Message.Ping;
      onMessage(nowNanos, from, message, answers, out);
    }
    if (pinged && !answers.isEmpty()) {
      sender.send(from.id(), answers);
    } else {
      answers.flush();
    }
    linkState.onPacket(nowNanos, from.id(), out);
    forwardUpdates(nowNanos, table.get(from.id()));
  }

  private void onUpdate(Message message, NodeId author) {
    if (bridges.isAnyOpen()) {
      updates.add(new Update(message, author));
    }
  }

  private void forwardUpdates(long now, @Nullable Peer from) {
    updates.forEach(update -> bridges.forward(now, update.message(), update.author(), from));
    updates.clear();
  }

  /**
   * Handles a packet with this node's id. It either looped back through another address or comes
   * from another process with the same key. That process gets a reply, so it detects the conflict.
   */
  private void onPacketInOwnName(
      long now, PacketSource from, List<Message> packet, SwimOutput out) {
    boolean outranked = false;
    for (Message message : packet) {
      if (message instanceof Message.Join join) {
        outranked |= incarnation.raiseEpochIfForeign(now, join.alive(), out);
      } else if (message instanceof Message.Statement statement
          && statement.record().owner().equals(self)) {
        outranked |= incarnation.raiseEpochIfForeign(now, statement.record(), out);
      }
    }
    if (outranked) {
      PacketSender.replyTo(from, out).send(List.of(new Message.Statement(own.alive())));
    }
  }

  private void onMessage(
      long nowNanos, PacketSource from, Message message, PacketPacker answers, SwimOutput out) {
    if (message instanceof Message.Ping ping) {
      detector.onPing(from, ping, answers);
    } else if (message instanceof Message.Ack ack) {
      detector.onAck(nowNanos, from, ack, out);
    } else if (message instanceof Message.Nack nack) {
      detector.onNack(nowNanos, from, nack);
    } else if (message instanceof Message.PingRequest request) {
      detector.onPingRequest(nowNanos, from, request, out);
    } else if (message instanceof Message.Suspect suspect) {
      onSuspectMessage(nowNanos, suspect.suspectMessage(), answers, out);
    } else if (message instanceof Message.Challenge challenge) {
      onChallenge(nowNanos, challenge, answers, out);
    } else if (message instanceof Message.Statement statement) {
      onStatement(nowNanos, from, statement.record(), answers, out);
    } else if (message instanceof Message.Join join) {
      onJoin(nowNanos, from, join, answers, out);
    } else if (message instanceof Message.Have have) {
      List<Integer> missing = dissemination.lazyPush().onHave(nowNanos, have.records());
      if (!missing.isEmpty()) {
        answers.add(new Message.Want(missing));
      }
    } else if (message instanceof Message.Want want) {
      onWant(want, answers);
    } else if (message instanceof Message.Summary summary) {
      onSummary(nowNanos, from, summary, answers);
    } else if (message instanceof Message.Digest digest) {
      onDigest(nowNanos, from, digest, answers, out);
    } else if (message instanceof Message.Pull pull) {
      antiEntropy.onPull(pull, answers);
    }
  }

  /** Runs all tasks that are due. */
  public void onTick(long nowNanos, SwimOutput out) {
    if (nowNanos - dueNanos >= config.probeTimeoutNanos()) {
      detector.degradeHealth(1);
    }
    if (!left) {
      rejoinAfterSuspension(nowNanos, out);
      if (reviewNanos != Long.MAX_VALUE && nowNanos - reviewNanos >= 0) {
        reviewNanos = nowNanos + REVIEW_NANOS;
        table.sites().setDialsOutOnly(own.dialsOutOnly());
        table.reviewSites();
        detector.reviewMetered(nowNanos, out);
      }
      seeds.onTick(nowNanos, table, bridges.tree(), own, out);
      detector.onTick(nowNanos, out);
      linkState.onTick(nowNanos, peer -> detector.probe(nowNanos, peer), out);
      Peer partner = linkState.takeSyncPartner(nowNanos, random);
      if (partner != null) {
        sender.to(nowNanos, partner, out).send(List.of(antiEntropy.summary(partner)));
      }
      table.onTick(nowNanos, suspect -> challenge(nowNanos, suspect, out), out);
      rejoinIfAlone(nowNanos);
      refuteIfIsolated(nowNanos, out);
      if (relaySelector.onTick(nowNanos)) {
        announce(nowNanos, List.of(own.publishRelays(relaySelector.relays())));
      }
      detector.keepRelaysAlive(nowNanos, out);
      detector.pingDeadMember(nowNanos, out);
      forwardUpdates(nowNanos, null);
      bridges.onTick(nowNanos, out);
    }
    schedule.onTick(nowNanos, left, out);
    dueNanos = nextDeadlineNanos();
  }

  /** The latest time for the next {@link #onTick}. May change when a packet arrives. */
  public long nextDeadlineNanos() {
    long next = schedule.nextDeadlineNanos(left);
    if (left) {
      return next;
    }
    next = Math.min(next, Math.min(detector.nextDeadlineNanos(), seeds.nextDeadlineNanos()));
    if (table.sites().wasEverMetered()) {
      next = Math.min(next, reviewNanos); // Until then, the ticks of the probes are often enough.
    }
    return table.nextDeadlineNanos(bridges.nextDeadlineNanos(linkState.nextDeadlineNanos(next)));
  }

  /** The membership as of now; the same object until something changes. */
  public MembershipView view() {
    long changes = table.changes() + ownChanges;
    MembershipView current = view;
    if (current == null || viewedChanges != changes) {
      current = buildView(changes);
      view = current;
      viewedChanges = changes;
    }
    return current;
  }

  /** Returns another member's status without building a view; empty if it is unknown. */
  public Optional<Status> status(NodeId id) {
    Peer peer = table.get(id);
    return peer == null ? Optional.empty() : Optional.of(peer.status);
  }

  /** Returns another member's latest incarnation without building a view; 0 if it is unknown. */
  public long incarnation(NodeId id) {
    Peer peer = table.get(id);
    return peer == null ? 0 : peer.incarnation();
  }

  /** Returns another member's reachability without building a view. */
  public Reachability reachability(NodeId id) {
    Peer peer = table.get(id);
    return peer == null || !peer.status.usable() ? Reachability.NONE : peer.shownReachability;
  }

  /** Counts since the start. */
  public SwimCounters counters() {
    return counters.snapshot();
  }

  private void onSummary(
      long now, PacketSource from, Message.Summary summary, PacketPacker answers) {
    Peer peer = table.get(from.id());
    if (peer != null && peer.metered) {
      bridges.onSummary(now, peer, from);
    }
    // What this node shares with a leaf depends on its record, which the answer to its ping asks
    // for.
    if (peer != null || !table.sites().isAtOtherLeaf(from.id())) {
      antiEntropy.onSummary(now, summary, peer, answers);
    }
  }

  private void onDigest(
      long now, PacketSource from, Message.Digest digest, PacketPacker answers, SwimOutput out) {
    for (Message.Digest.Entry entry : digest.entries()) {
      if (entry.owner() == self.prefix() && entry.status().compareTo(Status.ALIVE) > 0) {
        refute(now, entry.incarnation(), answers, out);
      }
    }
    int unknown =
        antiEntropy.onDigest(
            now, digest, table.get(from.id()), answers, suspect -> challenge(now, suspect, out));
    if (unknown > 0) {
      schedule.syncSoon(now);
    }
  }

  /**
   * Asks a suspect for its refutation. Across a metered link, only the ends of bridges and the node
   * that probed it do so. The others ask a near member.
   */
  private void challenge(long now, Peer suspect, SwimOutput out) {
    boolean probed = suspect.probedNanos > suspect.link.answeredNanos();
    if (suspect.metered && !probed && !bridges.isAnyOpen()) {
      for (Peer partner : sender.partners(now, random, 1, peer -> true)) {
        PacketPacker packer = new PacketPacker(sender.to(now, partner, out));
        antiEntropy.pulls(suspect.id).forEach(packer::add);
        packer.flush();
      }
      return;
    }
    sender
        .to(now, linkState.nextHop(suspect), out)
        .send(List.of(new Message.Challenge(suspect.id, suspect.incarnation())));
  }

  private void onSuspectMessage(
      long now, SuspectMessage suspectMessage, PacketPacker answers, SwimOutput out) {
    if (suspectMessage.target().equals(self)) {
      refute(now, suspectMessage.incarnation(), answers, out);
      return;
    }
    Peer peer = table.get(suspectMessage.target());
    if (peer != null && suspectMessage.incarnation() > peer.incarnation()) {
      // The sender has seen a newer alive record than this node. Pull it.
      antiEntropy.pulls(peer.id).forEach(answers::add);
    } else {
      detector.onSuspectMessage(now, suspectMessage, out);
    }
  }

  private void onChallenge(
      long now, Message.Challenge challenge, PacketPacker answers, SwimOutput out) {
    if (challenge.target().equals(self)) {
      refute(now, challenge.incarnation(), answers, out);
      return;
    }
    // The sender does not reach the suspect. The pause ends any loop while lists differ.
    Peer suspect = linkState.isSparse() ? table.get(challenge.target()) : null;
    if (suspect != null && suspect.incarnation() > challenge.incarnation()) {
      answers.add(new Message.Statement(suspect.alive()));
    } else if (suspect != null && now - suspect.lastChallengedNanos >= REVIEW_NANOS) {
      suspect.lastChallengedNanos = now;
      sender.to(now, linkState.nextHop(suspect), out).send(List.of(challenge));
    }
  }

  /** Refutes a suspicion. Ignores future incarnations, so peers cannot inflate this node's. */
  private void refute(long now, long suspected, PacketPacker answers, SwimOutput out) {
    if (suspected == own.incarnation()) {
      if (!incarnation.mayRefute(now)) {
        return;
      }
      counters.refutations++;
      detector.degradeHealth(1);
      relaySelector.onRefuted();
      incarnation.refuteSuspicions(now, out);
      answers.add(new Message.Statement(own.alive()));
    } else if (suspected < own.incarnation()) {
      answers.add(new Message.Statement(own.alive()));
    }
  }

  private void announce(long now, List<SignedRecord> records) {
    records.forEach(this::spreadOwnRecord);
    ownChanges++;
    schedule.pushNow(now);
  }

  /**
   * Refutes pre-emptively while no member answers. Incoming packets, including suspicions, may be
   * lost while outgoing ones still arrive.
   */
  private void refuteIfIsolated(long now, SwimOutput out) {
    if (detector.isIsolated(now) && table.nearCount() > 2) {
      incarnation.refutePreemptively(now, out);
    }
  }

  private void onWant(Message.Want want, PacketPacker answers) {
    for (int id : want.records()) {
      SignedRecord record = dissemination.lazyPush().get(id);
      if (record != null) {
        answers.add(new Message.Statement(record));
      }
    }
  }

  private void onStatement(
      long now, PacketSource from, SignedRecord record, PacketPacker answers, SwimOutput out) {
    if (record.owner().equals(self)) {
      incarnation.raiseEpochIfForeign(now, record, out);
      return;
    }
    if (record.owner().equals(from.id()) || table.isMetered(from.id())) {
      dissemination.lazyPush().onReceivedFirst(now, record);
    }
    switch (record.key().kind()) {
      case ALIVE -> onAlive(now, from, record, answers, out);
      case LEAVE -> table.onLeave(now, record, out);
      case LABELS, MODEL -> table.onRecord(record);
    }
  }

  private void onAlive(
      long now, PacketSource from, SignedRecord record, PacketPacker answers, SwimOutput out) {
    Peer before = table.get(record.owner());
    boolean wasUnusable = before != null && !before.status.usable();
    Message denialReason = table.onAlive(now, record, out);
    if (denialReason != null) {
      answers.add(denialReason);
    } else if (wasUnusable && isUsable(record.owner()) && from.id().equals(record.owner())) {
      answers.add(antiEntropy.summary(before));
    }
    rejoinIfAlone(now);
  }

  private void onJoin(
      long now, PacketSource from, Message.Join join, PacketPacker answers, SwimOutput out) {
    if (join.alive().key().kind() != RecordKey.Kind.ALIVE
        || !join.alive().owner().equals(from.id())) {
      return;
    }
    // A metered member that was known already compares its state through its bridge.
    boolean upToDate =
        table.isMetered(from.id())
            && isUsable(from.id())
            && incarnation(from.id()) == join.alive().version();
    onStatement(now, from, join.alive(), answers, out);
    if (isUsable(from.id())) {
      answers.add(new Message.Statement(own.alive()));
      if (!upToDate) {
        antiEntropy.onJoin(now, table.get(from.id()), answers);
      }
    }
  }

  private void rejoinIfAlone(long now) {
    boolean nowAlone = table.usableCount() == 1;
    if (nowAlone && !alone) {
      seeds.onAlone(now);
    }
    alone = nowAlone;
  }

  private void spreadLinks(SignedRecord labels) {
    spreadOwnRecord(labels);
    ownChanges++;
  }

  private void spreadOwnRecord(SignedRecord record) {
    SignedRecord replaced =
        switch (record.key().kind()) {
          case LABELS, MODEL -> own.published().put(record);
          case ALIVE, LEAVE -> lastAlive;
        };
    if (record.key().kind() == RecordKey.Kind.ALIVE) {
      lastAlive = record;
    }
    dissemination.spreadOwn(record, replaced);
  }

  private boolean isUsable(NodeId id) {
    Peer peer = table.get(id);
    return peer != null && peer.status.usable();
  }

  private MembershipView buildView(long version) {
    List<Member> members = new ArrayList<>(table.all().size() + 1);
    for (Peer peer : table.all().ordered()) {
      members.add(peer.member(interner));
    }
    int index = table.all().firstFrom(self.prefix());
    boolean after = index < members.size() && members.get(index).id().compareTo(self) < 0;
    members.add(after ? index + 1 : index, own.member(left, detector.coordinate()));
    return MembershipView.ofSorted(self, version, members);
  }
}
