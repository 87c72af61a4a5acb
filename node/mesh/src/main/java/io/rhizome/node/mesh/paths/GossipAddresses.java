// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.AddressChoice;
import io.rhizome.gossip.transport.StreamTransport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among the addresses of a member for gossip, which must reach members that are not in use
 * too. Packets go to the address from which the member was last heard. After an unanswered ping
 * they go to all, and the member drops the copies as replays. Only members with several addresses
 * have state. Thread-safe; does not block.
 */
public final class GossipAddresses implements AddressChoice {
  /** A ping is unanswered after this time. SWIM repeats it later than that. */
  private static final long ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Every so many pings go to all addresses, so that a better one is found when it returns. */
  private static final int PINGS_PER_RACE = 8;

  /** The time for which streams try one address of a member that answers no datagram. */
  private static final long STREAM_TURN_NANOS =
      TimeUnit.SECONDS.toNanos(StreamTransport.DIAL_SECONDS);

  private final Supplier<MembershipView> membership;
  private final LongSupplier nanoClock;
  private final Map<NodeId, Choice> choices = new HashMap<>();

  /** The members in {@link #choices}, by their advertised addresses. */
  private final Map<Endpoint, NodeId> advertisers = new HashMap<>();

  private static final class Choice {
    final List<Endpoint> addresses;
    Endpoint heard;
    int pings;

    /** The time of the first ping since the member was last heard; null if there was none. */
    @Nullable Long pingedNanos;

    Choice(List<Endpoint> addresses) {
      this.addresses = addresses;
      heard = addresses.get(0);
    }

    long unansweredNanos(long nowNanos) {
      return pingedNanos == null ? 0 : nowNanos - pingedNanos;
    }
  }

  public GossipAddresses(Supplier<MembershipView> membership, LongSupplier nanoClock) {
    this.membership = membership;
    this.nanoClock = nanoClock;
  }

  /** Private addresses repeat between sites, so those of a member behind a NAT are left alone. */
  private @Nullable Choice choiceOf(NodeId id) {
    MembershipView view = membership.get();
    Member member = view.members().get(id);
    List<Endpoint> addresses =
        member == null || (!PeerPaths.relays(view, member).isEmpty() && member.status().usable())
            ? List.of()
            : MemberAddresses.mesh(member.state());
    Choice known = choices.get(id);
    if (known != null && known.addresses.equals(addresses)) {
      return known;
    }
    if (known == null && addresses.size() < 2) {
      return null;
    }
    choices.keySet().removeIf(other -> other.equals(id) || !view.members().containsKey(other));
    advertisers.values().retainAll(choices.keySet());
    if (addresses.size() < 2) {
      return null;
    }
    Choice made = new Choice(addresses);
    if (known != null && addresses.contains(known.heard)) {
      made.heard = known.heard;
    }
    choices.put(id, made);
    advertisers.put(addresses.get(0), id);
    return made;
  }

  @Override
  public synchronized List<Endpoint> forDatagram(Endpoint to, @Nullable NodeId pinged) {
    NodeId id = pinged == null ? advertisers.get(to) : pinged;
    Choice choice = id == null ? null : choiceOf(id);
    if (choice == null || !choice.addresses.get(0).equals(to)) {
      return List.of(to);
    }
    long nowNanos = nanoClock.getAsLong();
    boolean races = choice.unansweredNanos(nowNanos) > ANSWER_NANOS;
    if (pinged != null) {
      races |= choice.pings++ % PINGS_PER_RACE == 0;
      if (choice.pingedNanos == null) {
        choice.pingedNanos = nowNanos;
      }
    }
    return races ? choice.addresses : List.of(choice.heard);
  }

  @Override
  public synchronized Endpoint forStream(NodeId to, Endpoint at) {
    Choice choice = choiceOf(to);
    if (choice == null || !choice.addresses.get(0).equals(at)) {
      return at;
    }
    long turns = choice.unansweredNanos(nanoClock.getAsLong()) / STREAM_TURN_NANOS;
    return choice.addresses.get(
        Math.floorMod(choice.addresses.indexOf(choice.heard) + turns, choice.addresses.size()));
  }

  @Override
  public synchronized void onDatagram(NodeId sender, Endpoint from) {
    Choice choice = choiceOf(sender);
    if (choice != null && choice.addresses.contains(from)) {
      choice.heard = from;
      choice.pingedNanos = null;
    }
  }
}
