// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RangeSums;
import io.rhizome.gossip.swim.members.Suspicion;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.Message.Digest;
import io.rhizome.gossip.swim.records.Message.Digest.Entry;
import io.rhizome.gossip.swim.records.OwnRecords;
import io.rhizome.gossip.swim.records.OwnerRecords;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.spread.PacketPacker;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Repairs lost broadcasts. Two members compare hashes of id ranges, exchange digests of the ranges
 * that differ, and pull newer records from each other. Repeated exchanges converge despite packet
 * loss.
 *
 * <p>A suspect or dead status in a digest is not adopted, since it may predate a healed partition.
 * The member is challenged to refute it instead. If it is really down, local probes detect that. A
 * member that is dead on both sides is not compared.
 *
 * <p>An exchange between a leaf and the core covers only the part that they share.
 */
final class AntiEntropy {
  private static final int MEMBERS_PER_RANGE = 16;

  /** Maximum number of members covered by one exchange. */
  private static final int MAX_ENTRIES = 10 * Digest.MAX_ENTRIES;

  /**
   * The incoming exchanges with leaves that are answered per second. A fleet may return at once.
   */
  private static final int MAX_ANSWERS = 256;

  /** An exchange about all members counts as this many with leaves. */
  private static final int WHOLE_EXCHANGE = 16;

  private static final long ANSWERS_NANOS = 1_000_000_000L;

  /** Maximum number of records sent per pull. The next exchange transfers the rest. */
  private static final int MAX_RECORDS_PER_PULL = 100;

  /** Time to wait for the reply to a challenge. */
  private static final long CHALLENGE_TIMEOUT_NANOS = 2_000_000_000L;

  /** A member that was challenged this recently gets no follow-up to a further challenge. */
  private static final long FRESH_NANOS = 60_000_000_000L;

  private static final long LOWEST = 0;
  private static final long HIGHEST = -1;

  private final NodeId self;
  private final OwnRecords own;
  private final MemberTable table;
  private final Random random;
  private long answersSinceNanos;
  private int answers;
  private boolean followsUp;
  private long followUpNanos;

  /**
   * The other members that an exchange covers, in the order of their ids.
   *
   * @param whole false if it covers only the part that a leaf shares with the core
   */
  private record Scope(List<Peer> peers, boolean whole) {}

  AntiEntropy(NodeId self, OwnRecords own, MemberTable table, Random random) {
    this.self = self;
    this.own = own;
    this.table = table;
    this.random = random;
  }

  /**
   * Returns the time of the next exchange, normally {@code later}. After a challenge it is earlier,
   * to fetch the suspect messages if the member does not refute.
   */
  long dueNanos(long later) {
    return followsUp && followUpNanos - later < 0 ? followUpNanos : later;
  }

  private Scope scopeWith(@Nullable Peer partner) {
    return partner != null && table.sites().sharesPart(partner)
        ? new Scope(table.sites().partWith(partner), false)
        : new Scope(table.all().ordered(), true);
  }

  /** Drops the follow-up to a challenge, which would stay due if no near member can be asked. */
  void endFollowUp() {
    followsUp = false;
  }

  /** Begins an exchange with a one-packet summary of the local state. */
  Message.Summary summary(@Nullable Peer partner) {
    followsUp = false;
    Scope scope = scopeWith(partner);
    return new Message.Summary(hashes(scope, ranges(scope)));
  }

  /** Returns a summary of one range, whose size is independent of the mesh. */
  Message.Summary checksum(Peer partner) {
    return new Message.Summary(hashes(scopeWith(partner), 1));
  }

  /** Sends a member that joins the digests of randomly chosen ranges. */
  void onJoin(long now, @Nullable Peer partner, PacketPacker packer) {
    Scope scope = scopeWith(partner);
    if (!tryAcceptExchange(now, scope)) {
      return;
    }
    int ranges = ranges(scope);
    List<Integer> all = new ArrayList<>();
    for (int range = 0; range < ranges; range++) {
      all.add(range);
    }
    sendDigests(scope, all, ranges, packer);
  }

  /**
   * Replies to a summary with digests of some of the ranges that differ. If a {@link #checksum}
   * differs in a larger mesh, replies with a full summary, which narrows the exchange.
   */
  void onSummary(long now, Message.Summary theirs, @Nullable Peer partner, PacketPacker packer) {
    Scope scope = scopeWith(partner);
    boolean heartbeat = partner != null && partner.metered && theirs.hashes().size() == 1;
    if ((heartbeat && theirs.hashes().equals(hashes(scope, 1))) || !tryAcceptExchange(now, scope)) {
      return;
    }
    if (heartbeat && ranges(scope) > 1) {
      packer.add(new Message.Summary(hashes(scope, ranges(scope))));
      return;
    }
    List<Integer> ours = hashes(scope, theirs.hashes().size());
    List<Integer> different = new ArrayList<>();
    for (int range = 0; range < ours.size(); range++) {
      if (!ours.get(range).equals(theirs.hashes().get(range))) {
        different.add(range);
      }
    }
    sendDigests(scope, different, ours.size(), packer);
  }

  private void sendDigests(Scope scope, List<Integer> of, int ranges, PacketPacker packer) {
    int left = MAX_ENTRIES;
    while (!of.isEmpty() && left > 0) {
      int range = of.remove(/* index */ random.nextInt(of.size()));
      long after = range == 0 ? LOWEST : highest(range - 1, ranges);
      long end = highest(range, ranges);
      List<Entry> entries = range(scope, after, end, left, owner -> true);
      left -= entries.size();
      // If entries were cut off, shrink the range so that it does not claim to cover them.
      for (int at = 0; at == 0 || at < entries.size(); at += Digest.MAX_ENTRIES) {
        List<Entry> page = entries.subList(at, Math.min(entries.size(), at + Digest.MAX_ENTRIES));
        boolean last = at + Digest.MAX_ENTRIES >= entries.size() && left > 0;
        long upTo = last ? end : page.get(page.size() - 1).owner();
        packer.add(new Digest(false, after, upTo, page));
        after = upTo;
      }
    }
  }

  /** Returns a range count that gives about sixteen members per range. */
  private static int ranges(Scope scope) {
    int wanted = Math.max(1, (scope.peers().size() + 1) / MEMBERS_PER_RANGE);
    return Math.min(Message.Summary.MAX_RANGES, Integer.highestOneBit(wanted));
  }

  private static long highest(int range, int ranges) {
    int bits = Integer.numberOfTrailingZeros(ranges);
    return bits == 0 ? HIGHEST : ((long) (range + 1) << (Long.SIZE - bits)) - 1;
  }

  private List<Integer> hashes(Scope scope, int ranges) {
    int[] sums = scope.whole() ? table.usable().sums().of(ranges) : new int[ranges];
    int ownRange = RangeSums.rangeOf(self.prefix(), ranges);
    if (scope.whole()) {
      sums[ownRange] += RangeSums.hash(self.prefix(), own.incarnation(), own.published());
    } else {
      sums[ownRange] += RangeSums.hashForLeaf(own.alive(), own.published());
      for (Peer peer : scope.peers()) {
        if (peer.status.usable()) {
          sums[RangeSums.rangeOf(peer.prefix, ranges)] +=
              RangeSums.hashForLeaf(peer.alive(), peer.records);
        }
      }
    }
    return Arrays.stream(sums).boxed().toList();
  }

  /** Counts an incoming exchange; false if it exceeds the rate limit. */
  private boolean tryAcceptExchange(long now, Scope scope) {
    if (now - answersSinceNanos >= ANSWERS_NANOS) {
      answersSinceNanos = now;
      answers = 0;
    }
    if (answers >= MAX_ANSWERS) {
      return false;
    }
    answers += scope.whole() ? WHOLE_EXCHANGE : 1;
    return true;
  }

  /**
   * Compares a digest with the local state. Pulls newer remote entries and replies with newer local
   * ones.
   *
   * @return the number of usable members in the digest that are unknown locally
   */
  int onDigest(
      long now,
      Digest digest,
      @Nullable Peer partner,
      PacketPacker packer,
      Consumer<Peer> challenge) {
    List<Entry> newerHere = new ArrayList<>();
    int unknown = 0;
    for (Entry theirs : digest.entries()) {
      Entry ours = entry(theirs.owner());
      Verdict verdict = ours == null ? Verdict.ofUnknown(theirs) : Verdict.of(ours, theirs);
      boolean suspect =
          verdict == Verdict.SUSPECTED_THERE && !challengeSuspect(now, theirs, challenge);
      if (verdict.pull || suspect) {
        pulls(theirs).forEach(packer::add);
      }
      unknown += ours == null && verdict.pull ? 1 : 0;
      if (verdict.reply && ours != null) {
        newerHere.add(ours);
      }
    }
    if (!digest.answer()) {
      long[] listed = digest.entries().stream().mapToLong(Entry::owner).sorted().toArray();
      LongPredicate unlisted = owner -> Arrays.binarySearch(listed, owner) < 0;
      for (Entry ours :
          range(scopeWith(partner), digest.after(), digest.upTo(), Integer.MAX_VALUE, unlisted)) {
        if (ours.status().usable()) {
          newerHere.add(ours);
        }
      }
      for (int at = 0; at < newerHere.size(); at += Digest.MAX_ENTRIES) {
        int end = Math.min(newerHere.size(), at + Digest.MAX_ENTRIES);
        packer.add(new Digest(true, LOWEST, LOWEST, newerHere.subList(at, end)));
      }
    }
    return unknown;
  }

  /** Sends the records of one owner that the requester lacks. */
  void onPull(Message.Pull pull, PacketPacker packer) {
    Peer peer = table.get(pull.owner());
    if (peer == null && pull.owner() != self.prefix()) {
      return;
    }
    OwnerRecords records = peer == null ? own.published() : peer.records;
    SignedRecord leave = peer == null ? null : peer.leave();
    SignedRecord alive = peer == null ? own.alive() : peer.alive();
    if (leave != null) {
      packer.add(new Message.Statement(leave));
    } else if (alive.version() > pull.incarnation()) {
      packer.add(new Message.Statement(alive));
    }
    Suspicion suspicion = peer == null ? null : peer.suspicion;
    if (peer != null && suspicion != null && peer.incarnation() == pull.incarnation()) {
      suspicion.messages().forEach(known -> packer.add(new Message.Suspect(known)));
    }
    Set<Integer> held = new TreeSet<>();
    if (alive.epoch() == (int) (pull.incarnation() >>> 32)) {
      held.addAll(pull.held());
    }
    int left = MAX_RECORDS_PER_PULL;
    for (SignedRecord record : records.ascending()) {
      int version = (int) record.version();
      boolean inRange =
          Integer.compareUnsigned(version, pull.after()) > 0
              && Integer.compareUnsigned(version, pull.upTo()) <= 0;
      if (left > 0 && inRange && !held.contains(version)) {
        packer.add(new Message.Statement(record));
        left--;
      }
    }
  }

  /** Returns the pulls for all missing records of one owner. */
  List<Message.Pull> pulls(NodeId owner) {
    return pulls(new Entry(owner.prefix(), 0, Status.ALIVE, 0));
  }

  private List<Message.Pull> pulls(Entry theirs) {
    Entry ours = entry(theirs.owner());
    long incarnation = ours == null ? 0 : ours.incarnation();
    List<Message.Pull> pulls = new ArrayList<>();
    List<Integer> held = new ArrayList<>();
    int after = 0;
    // A node pulls all of its own records: another process may have used the same versions.
    Peer peer = table.get(theirs.owner());
    for (SignedRecord record : peer == null ? List.<SignedRecord>of() : peer.records.ascending()) {
      int version = (int) record.version();
      held.add(version);
      if (held.size() == Message.Pull.MAX_HELD) {
        pulls.add(new Message.Pull(theirs.owner(), incarnation, after, version, held));
        held.clear();
        after = version;
      }
    }
    pulls.add(new Message.Pull(theirs.owner(), incarnation, after, -1, held));
    return pulls;
  }

  /**
   * Challenges a member to refute a digest's claim, unless a challenge is pending.
   *
   * @return false if a recent challenge went unanswered, so the claim may be true
   */
  private boolean challengeSuspect(long now, Entry claim, Consumer<Peer> challenge) {
    Peer suspect = table.get(claim.owner());
    if (suspect == null || now - suspect.lastChallengedNanos < CHALLENGE_TIMEOUT_NANOS) {
      return true;
    }
    boolean again = now - suspect.lastChallengedNanos < FRESH_NANOS;
    suspect.lastChallengedNanos = now;
    challenge.accept(suspect);
    if (!again && !followsUp) {
      followsUp = true;
      followUpNanos = now + CHALLENGE_TIMEOUT_NANOS;
    }
    return !again;
  }

  /** Returns up to {@code limit} members with id prefixes in (after, upTo], including this node. */
  private List<Entry> range(Scope scope, long after, long upTo, int limit, LongPredicate wanted) {
    List<Entry> entries = new ArrayList<>();
    boolean selfInRange = within(self.prefix(), after, upTo) && wanted.test(self.prefix());
    List<Peer> all = scope.peers();
    for (int at = scope.whole() ? table.all().firstFrom(after) : 0;
        at < all.size() && entries.size() < limit;
        at++) {
      Peer peer = all.get(at);
      long prefix = peer.prefix;
      if (Long.compareUnsigned(prefix, upTo) > 0) {
        break;
      }
      if (selfInRange && Long.compareUnsigned(prefix, self.prefix()) > 0) {
        entries.add(ownEntry());
        selfInRange = false;
      }
      if (within(prefix, after, upTo) && wanted.test(prefix) && entries.size() < limit) {
        entries.add(entry(peer));
      }
    }
    if (selfInRange && entries.size() < limit) {
      entries.add(ownEntry());
    }
    return entries;
  }

  private static boolean within(long prefix, long after, long upTo) {
    return Long.compareUnsigned(prefix, after) > 0 && Long.compareUnsigned(prefix, upTo) <= 0;
  }

  private @Nullable Entry entry(long prefix) {
    if (prefix == self.prefix()) {
      return ownEntry();
    }
    Peer peer = table.get(prefix);
    if (peer != null) {
      return entry(peer);
    }
    long tombstone = table.tombstoneIncarnation(prefix);
    return tombstone < 0 ? null : new Entry(prefix, tombstone, Status.DEAD, 0);
  }

  /**
   * A suspect that has refuted is listed as alive. Otherwise each exchange would make it refute
   * again, which would keep it a suspect for ever.
   */
  private Entry entry(Peer peer) {
    Status status =
        peer.status == Status.SUSPECT && peer.suspicion == null ? Status.ALIVE : peer.status;
    return new Entry(peer.prefix, peer.incarnation(), status, peer.records.hash());
  }

  private Entry ownEntry() {
    return new Entry(self.prefix(), own.incarnation(), Status.ALIVE, own.published().hash());
  }

  /** The result of comparing two entries of one owner. */
  private enum Verdict {
    SAME(false, false),
    NEWER_THERE(true, false),
    NEWER_HERE(false, true),
    RECORDS_DIFFER(true, true),
    SUSPECTED_THERE(false, false);

    final boolean pull;
    final boolean reply;

    Verdict(boolean pull, boolean reply) {
      this.pull = pull;
      this.reply = reply;
    }

    static Verdict ofUnknown(Entry theirs) {
      return theirs.status().usable() ? NEWER_THERE : SAME;
    }

    static Verdict of(Entry ours, Entry theirs) {
      // A pull would bring the alive record of the later incarnation, which revives the member.
      if (ours.status() == Status.DEAD && theirs.status() == Status.DEAD) {
        return SAME;
      }
      if (theirs.incarnation() != ours.incarnation()) {
        return theirs.incarnation() > ours.incarnation() ? NEWER_THERE : NEWER_HERE;
      }
      if (theirs.status() == Status.LEFT || ours.status() == Status.LEFT) {
        if (theirs.status() == ours.status()) {
          return SAME;
        }
        return theirs.status() == Status.LEFT ? NEWER_THERE : NEWER_HERE;
      }
      int severity = theirs.status().compareTo(ours.status());
      if (severity != 0) {
        return severity > 0 ? SUSPECTED_THERE : NEWER_HERE;
      }
      return theirs.recordsHash() == ours.recordsHash() ? SAME : RECORDS_DIFFER;
    }
  }
}
