// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.NodeView;

/**
 * Finds the peers whose engines may have more slots than they report. Thread-safe.
 *
 * <p>A node knows only the slots that it has seen in use, and reports a wait for any further
 * request. Routers avoid that wait, so an engine that batches could stay at one request while its
 * equal runs thirty. It therefore gets one request beyond its limit. If the limit does not rise,
 * the next trial comes a minute later.
 */
final class SlotTrials {
  private static final long PAUSE_NANOS = 60_000_000_000L;

  /** A holder's last load, and the limit that a request last went beyond. */
  private record State(Load load, int triedLimit, long triedNanos) {
    State with(long nowNanos, Load next) {
      return next.inFlight() > next.limit()
          ? new State(next, next.limit(), nowNanos)
          : new State(next, triedLimit, triedNanos);
    }
  }

  private static final State UNHEARD = new State(Load.UNKNOWN, 0, 0);

  private final PerHolderState<State> states = new PerHolderState<>(UNHEARD);

  void onLoad(long nowNanos, String model, NodeId peer, Load load) {
    states.update(model, peer, state -> state.with(nowNanos, load));
  }

  void onSent(long nowNanos, String model, NodeId peer) {
    states.update(model, peer, state -> state.with(nowNanos, state.load().plus(1)));
  }

  /** True if the peer is just full, while another engine runs more requests at once. */
  boolean isDue(long nowNanos, String model, NodeView peer, int mostRunning) {
    int limit = peer.load().limit();
    if (peer.load().inFlight() != limit || limit >= mostRunning) {
      return false;
    }
    State state = states.of(model, peer.id());
    return !state.equals(UNHEARD)
        && (state.triedLimit() != limit || nowNanos - state.triedNanos() > PAUSE_NANOS);
  }
}
