// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Trail;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A call from a node to a peer. Its answers return on the path on which it arrived. */
final class PeerCall implements NodePaths.Caller {
  private final RequestNode node;
  private final NodeId peer;
  private final Content content;
  private final Listener listener;

  /** The paths on which the call was sent. */
  private final List<NodePath> paths = new ArrayList<>(1);

  /** The position in {@link #paths} of the only one whose answers count. */
  private int current;

  private int arrivedOn;

  /** Null until the start, and if the node leaves the path to the carrier. */
  private NodePaths.@Nullable Call tracked;

  private boolean ended;

  /**
   * The message of a call.
   *
   * @param trail the sites that it has passed before, up to that of the caller
   */
  record Content(Traffic kind, long bytes, Trail trail, Message.Account account) {}

  /** The two ends of a call. */
  interface Listener {
    /** Called when the call is sent, and again if it moves to another path. */
    default void onSent(Message message) {}

    /** Called at the peer, and again if the call moves to another path. */
    void onArrived(PeerCall call, RequestNode there, Message message);

    /** Ends the call. {@code sent} is true if the peer may have got it. */
    void onBroken(boolean sent);

    default void onStalled() {}

    /** True if policy lets the call's data pass a relay. */
    default boolean mayPass(NodeId relay) {
      return true;
    }
  }

  PeerCall(RequestNode node, NodeId peer, Content content, Listener listener) {
    this.node = node;
    this.peer = peer;
    this.content = content;
    this.listener = listener;
  }

  /** Sends the call. Only a repeatable one may move to another path once it was sent. */
  void start(boolean repeatable) {
    NodePaths own = node.paths();
    if (own == null) {
      send(List.of());
    } else {
      tracked = own.call(peer, listener::mayPass, repeatable, this);
      tracked.start();
    }
  }

  @Override
  public void send(List<NodeId> relays) {
    int number = paths.size();
    NodePath path = NodePath.of(node, relays, peer);
    paths.add(path);
    Message message =
        new Message(
            content.kind(),
            content.bytes(),
            content.trail(),
            content.account(),
            () -> waitsOn(number));
    listener.onSent(message);
    path.send(
        message,
        () -> {
          if (number >= arrivedOn) {
            arrivedOn = number;
            listener.onArrived(this, node.fabric.node(peer), message);
          }
        },
        node.ifRunning(() -> onRefused(number)));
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
   * Sends a part of the answer from the peer, and returns its message. The caller must {@link #end}
   * the call after the last.
   *
   * @param trail the sites that the answer has passed, up to that of the peer
   * @param arrival runs once the caller has processed the message
   */
  Message reply(long answerBytes, Trail trail, Consumer<Message> arrival) {
    int number = arrivedOn;
    Message message =
        new Message(content.kind(), answerBytes, trail, content.account(), () -> true);
    Runnable arrive =
        () -> {
          if (waitsOn(number)) {
            report(NodePaths.Call::onAnswer);
            node.process(() -> arrival.accept(message));
          }
        };
    paths.get(number).reversed().send(message, arrive, () -> {});
    return message;
  }

  void onQuiet() {
    report(NodePaths.Call::onQuiet);
  }

  /** Ends the call, and runs {@code arrival} when the peer hears of that. */
  void cancel(Runnable arrival) {
    end();
    if (!paths.isEmpty()) {
      paths.get(paths.size() - 1).send(content.kind(), 0, arrival);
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
