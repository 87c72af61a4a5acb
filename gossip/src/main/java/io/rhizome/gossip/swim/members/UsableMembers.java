// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.Reachability;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The alive and suspect members, in a deterministic order, with constant-time random sampling. Also
 * tracks the near members that are not directly reachable.
 */
public final class UsableMembers implements Iterable<Peer> {
  /** Random draws per requested member before falling back to a full scan. */
  private static final int DRAWS = 4;

  private final List<Peer> peers = new ArrayList<>();
  private final Set<Peer> unreached = new LinkedHashSet<>();
  private final RangeSums sums = new RangeSums();
  private long churn;
  private int metered;

  public int size() {
    return peers.size();
  }

  /** The number of members across metered links. */
  public int meteredCount() {
    return metered;
  }

  /** Marks a member, usable or not, as metered or near. */
  public void setMetered(Peer peer, boolean now) {
    if (peer.metered != now) {
      peer.metered = now;
      if (peer.usableIndex >= 0) {
        metered += now ? 1 : -1;
      }
      onReachability(peer);
    }
  }

  /** The total number of joins, departures and restarts. */
  public long churn() {
    return churn;
  }

  /** Records the restart of a usable member. */
  void countRestart() {
    churn++;
  }

  @Override
  public Iterator<Peer> iterator() {
    return peers.iterator();
  }

  public void add(Peer peer) {
    if (peer.usableIndex < 0) {
      peer.usableIndex = peers.size();
      peers.add(peer);
      metered += peer.metered ? 1 : 0;
      churn++;
      onRecordsChanged(peer);
      onReachability(peer);
    }
  }

  public void remove(Peer peer) {
    if (peer.usableIndex >= 0) {
      Peer last = peers.remove(peers.size() - 1);
      if (last != peer) {
        peers.set(peer.usableIndex, last);
        last.usableIndex = peer.usableIndex;
      }
      peer.usableIndex = -1;
      metered -= peer.metered ? 1 : 0;
      churn++;
      onRecordsChanged(peer);
      unreached.remove(peer);
    }
  }

  /** The checksums of the members' records. */
  public RangeSums sums() {
    return sums;
  }

  /** Updates the checksums after a member's records changed. */
  void onRecordsChanged(Peer peer) {
    sums.update(peer);
  }

  /** Handles a change of {@link Peer#shownReachability}. */
  void onReachability(Peer peer) {
    // For a member that can only dial out, a relayed path is the normal state.
    if (peer.usableIndex < 0
        || peer.metered
        || peer.shownReachability.equals(Reachability.DIRECT)
        || (peer.dialsOutOnly() && peer.shownReachability instanceof Reachability.Via)) {
      unreached.remove(peer);
    } else {
      unreached.add(peer);
    }
  }

  /** Cycles through the near members that are not directly reachable; null if there are none. */
  public @Nullable Peer nextUnreached() {
    if (unreached.isEmpty()) {
      return null;
    }
    Peer first = unreached.iterator().next();
    unreached.remove(first);
    unreached.add(first);
    return first;
  }

  /** Draws up to {@code count} distinct matching members at random. */
  public List<Peer> sample(Random random, int count, Predicate<Peer> fits) {
    List<Peer> chosen = new ArrayList<>(count);
    int draws = peers.size() <= DRAWS * count ? 0 : DRAWS * count;
    for (; draws > 0 && chosen.size() < count; draws--) {
      Peer peer = peers.get(random.nextInt(peers.size()));
      if (!chosen.contains(peer) && fits.test(peer)) {
        chosen.add(peer);
      }
    }
    if (chosen.size() < count) {
      List<Peer> rest = new ArrayList<>(peers);
      rest.removeIf(peer -> chosen.contains(peer) || !fits.test(peer));
      while (chosen.size() < count && !rest.isEmpty()) {
        chosen.add(rest.remove(random.nextInt(rest.size())));
      }
    }
    return chosen;
  }
}
