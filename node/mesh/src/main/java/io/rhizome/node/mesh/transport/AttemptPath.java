// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.paths.PeerPath;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The whole path of one attempt of a request. The attempt's call fills it in. The later attempts of
 * the request avoid the links on which it was lost, whichever holder they go to. Thread-safe.
 */
public final class AttemptPath {
  private final @Nullable AttemptPath previous;
  private final Runnable onStalled;
  private final List<NodeId> relays = new ArrayList<>();
  private final List<PeerPath> lost = new ArrayList<>();
  private volatile @Nullable PeerConnection connection;

  /** Creates the path of a call that stands alone. */
  public AttemptPath() {
    this(null, () -> {});
  }

  /**
   * Creates the path of a request's next attempt.
   *
   * @param previous null for its first attempt
   * @param onStalled runs, on any thread and maybe repeatedly, if the attempt waits on a connection
   *     whose ping is overdue
   */
  public AttemptPath(@Nullable AttemptPath previous, Runnable onStalled) {
    this.onStalled = onStalled;
    this.previous = previous;
  }

  /** The third nodes through which the attempt was sent. There are several if its call moved. */
  public synchronized List<NodeId> relays() {
    return List.copyOf(relays);
  }

  /** Reports that the attempt hears nothing. If that lasts, its connection tests the path. */
  public void onQuiet() {
    PeerConnection current = connection;
    if (current != null) {
      current.onQuiet();
    }
  }

  void onConnection(PeerConnection taken) {
    connection = taken;
  }

  synchronized void onRelay(NodeId relay) {
    if (!relays.contains(relay)) {
      relays.add(relay);
    }
  }

  /** Records a path that broke under the attempt, or was silent when the attempt was given up. */
  public synchronized void onLost(PeerPath path) {
    if (!lost.contains(path)) {
      lost.add(path);
    }
  }

  void onStalled(PeerPath path) {
    onLost(path);
    onStalled.run();
  }

  boolean isRetry() {
    return previous != null;
  }

  /** True if an earlier attempt was lost on a link of this path. */
  public boolean avoids(PeerPath path) {
    for (AttemptPath earlier = previous; earlier != null; earlier = earlier.previous) {
      if (earlier.wasLostOn(path)) {
        return true;
      }
    }
    return false;
  }

  private synchronized boolean wasLostOn(PeerPath path) {
    return lost.stream().anyMatch(path::sharesFirstLink);
  }
}
