// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.mesh.MeshLinks.Traffic;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A call from a node to a peer. Its answers return on the path on which it arrived. */
final class MeshCall implements NodePaths.Caller {
  private final MeshNode node;
  private final NodeId peer;
  private final Traffic kind;
  private final long bytes;
  private final Listener listener;

  /** The paths on which the call was sent. */
  private final List<MeshPath> paths = new ArrayList<>(1);

  /** The position in {@link #paths} of the only one whose answers count. */
  private int current;

  private int arrivedOn;
  private List<String> relaySites = List.of();

  /** Null until the start, and if next-hop routers choose the path. */
  private NodePaths.@Nullable Call tracked;

  private boolean ended;

  /** The two ends of a call. */
  interface Listener {
    /** Called at the peer, and again if the call moves to another path. */
    void onArrived(MeshCall call, MeshNode there);

    /** Ends the call. {@code sent} is true if the peer may have got it. */
    void onBroken(boolean sent);

    default void onStalled() {}

    /** Counts the bytes of a message on one link between sites. */
    default void onCrossed(long bytes) {}

    /** True if policy lets the call's data pass a relay. */
    default boolean mayPass(NodeId relay) {
      return true;
    }

    static Listener of(BiConsumer<MeshCall, MeshNode> arrived, Runnable broken) {
      return new Listener() {
        @Override
        public void onArrived(MeshCall call, MeshNode there) {
          arrived.accept(call, there);
        }

        @Override
        public void onBroken(boolean sent) {
          broken.run();
        }
      };
    }
  }

  MeshCall(MeshNode node, NodeId peer, Traffic kind, long bytes, Listener listener) {
    this.node = node;
    this.peer = peer;
    this.kind = kind;
    this.bytes = bytes;
    this.listener = listener;
  }

  /** Sends the call. Only a repeatable one may move to another path once it was sent. */
  void start(boolean repeatable) {
    if (node.run.hops == null) {
      tracked = node.policy.paths().call(peer, listener::mayPass, repeatable, this);
      tracked.start();
    } else {
      send(List.of());
    }
  }

  @Override
  public void send(List<NodeId> relays) {
    int number = paths.size();
    paths.add(MeshPath.of(node, relays, peer));
    Consumer<List<String>> arrive =
        sites -> {
          if (number >= arrivedOn) {
            arrivedOn = number;
            relaySites = sites;
            listener.onArrived(this, node.run.node(peer));
          }
        };
    paths
        .get(number)
        .send(
            new MeshPath.Message(
                kind,
                bytes,
                () -> waitsOn(number),
                listener::onCrossed,
                arrive,
                () -> onRefused(number)));
  }

  private boolean waitsOn(int path) {
    return !ended && path == current && node.isRunning();
  }

  private void onRefused(int path) {
    if (waitsOn(path) && tracked != null) {
      tracked.onRefused();
    } else if (waitsOn(path)) {
      onBroken(false);
    }
  }

  /**
   * Sends a part of the answer from the peer. The caller must {@link #end} the call after the last.
   */
  void reply(long answerBytes, Runnable arrival) {
    int number = arrivedOn;
    Consumer<List<String>> arrive =
        sites -> {
          if (waitsOn(number)) {
            report(NodePaths.Call::onAnswer);
            arrival.run();
          }
        };
    paths
        .get(number)
        .reversed()
        .send(
            new MeshPath.Message(
                kind, answerBytes, () -> true, listener::onCrossed, arrive, () -> {}));
  }

  /** Returns the sites of the relays through which the call arrived. */
  List<String> relaySites() {
    return relaySites;
  }

  void onQuiet() {
    report(NodePaths.Call::onQuiet);
  }

  /** Ends the call, and runs {@code arrival} when the peer hears of that. */
  void cancel(Runnable arrival) {
    end();
    if (!paths.isEmpty()) {
      paths.get(paths.size() - 1).send(MeshPath.Message.of(kind, 0, arrival));
    }
  }

  void end() {
    report(NodePaths.Call::end);
    ended = true;
  }

  private void report(Consumer<NodePaths.Call> event) {
    if (tracked != null && !ended) {
      event.accept(tracked);
    }
  }

  @Override
  public void onMoved() {
    current = paths.size();
  }

  @Override
  public void onStalled() {
    listener.onStalled();
  }

  @Override
  public void onBroken(boolean sent) {
    ended = true;
    listener.onBroken(sent);
  }
}
