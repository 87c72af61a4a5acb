// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.netty.util.collection.LongObjectHashMap;
import io.netty.util.collection.LongObjectMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** All other members, indexed and sorted by their unique id prefix. */
public final class PeerIndex {
  private final LongObjectMap<Peer> byPrefix = new LongObjectHashMap<>();
  private final List<Peer> ordered = new ArrayList<>();

  /** Returns the member with this id prefix, or null. */
  @Nullable Peer get(long prefix) {
    return byPrefix.get(prefix);
  }

  public int size() {
    return ordered.size();
  }

  /** All members in unsigned prefix order. */
  public List<Peer> ordered() {
    return Collections.unmodifiableList(ordered);
  }

  /** Returns the first index in {@link #ordered} whose prefix is at least the given one. */
  public int firstFrom(long prefix) {
    int low = 0;
    int high = ordered.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Long.compareUnsigned(ordered.get(middle).prefix, prefix) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  void add(Peer peer) {
    byPrefix.put(peer.prefix, peer);
    ordered.add(firstFrom(peer.prefix), peer);
  }

  void remove(Peer peer) {
    byPrefix.remove(peer.prefix);
    ordered.remove(firstFrom(peer.prefix));
  }
}
