// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.plain;

import io.rhizome.gossip.Member.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Drives one {@link PlainSwim}. */
final class PlainNode implements PlainSwim.Output {
  /** The datagram capacity in each direction, equivalent to a socket buffer of 208 KiB. */
  private static final int BUFFER_PACKETS = 170;

  /** The maximum number of streams waiting to be accepted. */
  private static final int BACKLOG = 128;

  private final PlainMesh mesh;
  private final int number;
  private final PlainSwim swim;
  private final DeferredActions inbox = new DeferredActions();
  private final DeferredActions outbox = new DeferredActions();
  private boolean running = true;
  private long starvedUntilNanos;
  private long stalledUntilNanos;
  private long tickNanos = Long.MAX_VALUE;

  /** A bounded FIFO queue of deferred sends or receives. */
  private static final class DeferredActions {
    private final Deque<Runnable> actions = new ArrayDeque<>();
    private int packets;
    private int streams;

    void packet(Runnable action) {
      if (packets < BUFFER_PACKETS) {
        packets++;
        actions.addLast(action);
      }
    }

    void stream(Runnable action) {
      if (streams < BACKLOG) {
        streams++;
        actions.addLast(action);
      }
    }

    void release() {
      packets = 0;
      streams = 0;
      while (!actions.isEmpty()) {
        actions.removeFirst().run();
      }
    }
  }

  PlainNode(PlainMesh mesh, int number, PlainSwim swim) {
    this.mesh = mesh;
    this.number = number;
    this.swim = swim;
  }

  Status status(int member) {
    return swim.status(member);
  }

  void crash() {
    running = false;
  }

  /** Pauses the node, deferring timers and inbound messages. */
  void starve(long untilNanos) {
    starvedUntilNanos = Math.max(starvedUntilNanos, untilNanos);
    mesh.at(starvedUntilNanos, this::resume);
  }

  /** Defers inbound and outbound messages. Timers keep running. */
  void stall(long untilNanos) {
    stalledUntilNanos = Math.max(stalledUntilNanos, untilNanos);
    mesh.at(stalledUntilNanos, this::resume);
  }

  void onPacket(int from, List<PlainMessage> packet) {
    Runnable receipt =
        () -> runAndReschedule(() -> swim.onPacket(mesh.nowNanos(), from, packet, this));
    if (isStarved() || isStalled()) {
      inbox.packet(receipt);
    } else {
      receipt.run();
    }
  }

  void onStream(int from, PlainMessage message) {
    Runnable receipt =
        () -> runAndReschedule(() -> swim.onStream(mesh.nowNanos(), from, message, this));
    if (isStarved() || isStalled()) {
      inbox.stream(receipt);
    } else {
      receipt.run();
    }
  }

  void schedule() {
    long next = swim.nextDeadlineNanos();
    if (next < tickNanos) {
      tickNanos = next;
      mesh.at(
          next,
          () -> {
            if (tickNanos == next && !isStarved()) {
              tick();
            }
          });
    }
  }

  @Override
  public void send(int to, List<PlainMessage> packet) {
    if (isStalled()) {
      outbox.packet(() -> mesh.datagram(number, to, packet));
    } else {
      mesh.datagram(number, to, packet);
    }
  }

  @Override
  public void dial(int to, PlainMessage message) {
    if (isStalled()) {
      outbox.stream(() -> mesh.dial(number, to, message));
    } else {
      mesh.dial(number, to, message);
    }
  }

  @Override
  public void answer(int to, PlainMessage message) {
    mesh.answer(number, to, message);
  }

  @Override
  public void changed(int subject, Status status) {
    mesh.changed(number, subject, status);
  }

  private boolean isStarved() {
    return mesh.nowNanos() < starvedUntilNanos;
  }

  private boolean isStalled() {
    return mesh.nowNanos() < stalledUntilNanos;
  }

  /** Flushes the outbox, runs due timers, then drains the inbox. */
  private void resume() {
    if (!running || isStarved() || isStalled()) {
      return;
    }
    outbox.release();
    if (tickNanos <= mesh.nowNanos()) {
      tick();
    }
    inbox.release();
  }

  private void tick() {
    tickNanos = Long.MAX_VALUE;
    runAndReschedule(() -> swim.onTick(mesh.nowNanos(), this));
  }

  private void runAndReschedule(Runnable action) {
    if (running) {
      action.run();
      schedule();
    }
  }
}
