// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The paths from one simulated node to its peers, as a daemon's path table chooses them. Not
 * thread-safe.
 */
public interface NodePaths {
  /** The clock and the links of the node. Nothing is called back once it has crashed. */
  interface Wire {
    /** Schedules an action. */
    void after(long nanos, Runnable action);

    /**
     * Sends bytes through relays to a peer, which sends as many back.
     *
     * @param wanted false once a lost message need not be sent again
     * @param refused runs instead of {@code answered} if one of the nodes is down
     */
    void echo(
        List<NodeId> relays,
        NodeId peer,
        long bytes,
        BooleanSupplier wanted,
        Runnable answered,
        Runnable refused);
  }

  /** The sender of one call. */
  interface Caller {
    /** Sends the call through these relays. */
    void send(List<NodeId> relays);

    /** Called when the call takes another path. All that comes on earlier ones must be dropped. */
    void onMoved();

    /** Called if the call waits on a connection whose ping is overdue. */
    void onStalled();

    /**
     * Called if the call can take no further path. {@code sent} is true if the peer may have got
     * it.
     */
    void onBroken(boolean sent);
  }

  /** A call, to which its sender reports what happens on its latest path. */
  interface Call {
    /** Takes the first path. */
    void start();

    /** Reports that a part of the answer has arrived. */
    void onAnswer();

    /** Reports that a node on the path is down. */
    void onRefused();

    /** Reports that nothing has come from the peer lately. */
    void onQuiet();

    /** Ends the call, with or without an answer. */
    void end();
  }

  /** Creates a call whose data may only pass the relays that {@code mayPass} accepts. */
  Call call(NodeId peer, Predicate<NodeId> mayPass, boolean repeatable, Caller caller);

  /**
   * Returns the relays of the best permitted path, which are none if it is direct; empty if there
   * is no path.
   */
  Optional<List<NodeId>> relays(NodeId peer, Predicate<NodeId> mayPass);
}
