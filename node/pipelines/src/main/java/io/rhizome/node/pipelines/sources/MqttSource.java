// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.QueuedMessage;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.pipelines.mqtt.BrokerMessage;
import io.rhizome.node.pipelines.mqtt.BrokerMessage.Head;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.pipelines.mqtt.MessageIds;
import io.rhizome.node.pipelines.mqtt.SessionWatch;
import io.rhizome.node.pipelines.mqtt.Subscriber;
import io.rhizome.node.policy.resources.PipelineSpec.Subscription;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reads a topic through a persistent session. All nodes use the same client id, so the session and
 * its unacknowledged messages move with the pipeline's owner. A second thread passes the messages
 * of the {@link MessageBuffer} on, also while the broker is away.
 */
public final class MqttSource implements InputSource {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Subscription spec;
  private final Brokers brokers;
  private final MessageIds ids;
  private final SessionWatch watch;
  private final InputMemory.Share memory;
  private final InputMemory.Share storedMemory;
  private final MessageQueues queues;
  private final String clientId;
  private final NodeRuntime runtime;

  /** Null before the first read. Guarded by this object, as is {@link #closed}. */
  private @Nullable Feed feed;

  private boolean closed;

  private record Feed(MessageBuffer buffer, WorkerThread thread) {}

  /** The parts of a pipeline's session that outlast a run. */
  public record Session(MessageIds ids, SessionWatch watch, MessageQueues queues) {}

  /** Creates the source of a pipeline, whose {@code identity} is unique among all meshes. */
  public MqttSource(
      String identity,
      Subscription spec,
      Brokers brokers,
      Session session,
      InputMemory memory,
      NodeRuntime runtime) {
    this.spec = spec;
    this.brokers = brokers;
    ids = session.ids();
    watch = session.watch();
    queues = session.queues();
    this.runtime = runtime;
    this.memory = memory.newShare();
    storedMemory = memory.newShare();
    clientId = clientIdOf(identity, spec);
  }

  /** Returns the client id, which names the session at the broker. */
  public static String clientIdOf(String identity, Subscription spec) {
    if (spec.broker().client().hasFixedId()) {
      return spec.broker().client().id();
    }
    // A new topic needs a new session. Every broker accepts 23 letters and digits.
    return "rhizome"
        + SourceInput.idOf(identity, ByteString.copyFromUtf8(spec.topic())).substring(0, 16);
  }

  @Override
  public void read(Receiver receiver) throws IOException, InterruptedException {
    try (Inbox inbox = new Inbox(receiver, openBuffer(receiver));
        BrokerConnection connection = brokers.prepare(spec.broker(), clientId)) {
      connection.subscribe(spec.topic(), inbox, ids, watch);
      receiver.onFlowing();
      while (true) {
        connection.requireOpen();
        inbox.passOn();
      }
    }
  }

  private synchronized MessageBuffer openBuffer(Receiver receiver) throws InterruptedException {
    if (closed) {
      throw new InterruptedException();
    }
    if (feed == null) {
      MessageBuffer buffer =
          new MessageBuffer(
              queues, storedMemory, receiver::onDropped, runtime::nanos, runtime::wallMillis);
      WorkerThread.Work work =
          () -> {
            while (true) {
              receiver.receive(buffer.take());
            }
          };
      feed = new Feed(buffer, runtime.worker("messages-" + clientId, work));
      feed.thread().start();
    }
    return feed.buffer();
  }

  private boolean isTooLarge(Head head) {
    return head.payloadBytes() > memory.maxInputBytes();
  }

  private int heldBytes(Head head) {
    return Character.BYTES * head.topic().length() + (isTooLarge(head) ? 0 : head.payloadBytes());
  }

  private MessageBuffer.Arrival toArrival(Received received) {
    BrokerMessage message = received.message();
    Head head = message.head();
    QueuedMessage.Builder queued =
        QueuedMessage.newBuilder()
            .setId(
                SourceInput.idOf(
                    clientId + " " + message.serial() + " " + head.topic(), message.payload()))
            .setTopic(head.topic())
            .setPayload(message.payload())
            .setTimeMillis(received.timeMillis())
            .setRetained(head.retained());
    if (isTooLarge(head)) {
      queued.setOversize(
          "the message has %d bytes, more than the %d of request.maxBytes; send less, or raise that setting"
              .formatted(head.payloadBytes(), memory.maxInputBytes()));
    }
    return new MessageBuffer.Arrival(
        queued.build(),
        received.nanos(),
        head.isAtMostOnce(),
        () -> memory.release(heldBytes(head)),
        message.acknowledge());
  }

  @Override
  public void close() {
    Feed started;
    synchronized (this) {
      closed = true;
      started = feed;
    }
    if (started != null) {
      started.thread().close();
      started.buffer().close();
    }
    memory.close();
    storedMemory.close();
  }

  private record Received(BrokerMessage message, long timeMillis, long nanos) {}

  /**
   * The messages of one connection that wait for the buffer. Only memory bounds them: Mosquitto
   * 2.0.11 sends a whole backlog ahead of its acknowledgements. Thread-safe.
   */
  private final class Inbox implements Subscriber, AutoCloseable {
    private final Receiver receiver;
    private final MessageBuffer buffer;
    private final BlockingQueue<Received> waiting = new LinkedBlockingQueue<>();

    /** The messages that wait, and the one that is arriving. */
    private final Deque<Head> held = new ArrayDeque<>();

    private boolean closed;

    private boolean crowded;

    Inbox(Receiver receiver, MessageBuffer buffer) {
      this.buffer = buffer;
      this.receiver = receiver;
    }

    @Override
    public synchronized Intake admit(Head head) {
      if (closed) {
        return Intake.WAIT;
      }
      if (memory.tryHold(heldBytes(head))) {
        held.add(head);
        return isTooLarge(head) ? Intake.SKIP : Intake.READ;
      }
      if (!head.isAtMostOnce()) {
        return Intake.WAIT;
      }
      receiver.onDropped();
      return Intake.DROP;
    }

    @Override
    public void onMessage(BrokerMessage message) {
      waiting.add(new Received(message, runtime.wallMillis(), runtime.nanos()));
    }

    /** Passes the messages that have come, or that come soon, to the buffer. Blocks. */
    void passOn() throws InterruptedException {
      long waitNanos = crowded ? MessageBuffer.CROWD_NANOS : POLL_NANOS;
      Received first = waiting.poll(waitNanos, TimeUnit.NANOSECONDS);
      List<Received> all = new ArrayList<>();
      if (first != null) {
        all.add(first);
        waiting.drainTo(all);
      }
      synchronized (this) {
        all.forEach(passed -> held.remove());
      }
      crowded = buffer.add(all.stream().map(MqttSource.this::toArrival).toList());
    }

    /** Releases the waiting messages. The broker sends those of QoS 1 again. */
    @Override
    public void close() {
      releaseHeld();
      buffer.onDisconnected();
    }

    private synchronized void releaseHeld() {
      closed = true;
      waiting.clear();
      for (Head head : held) {
        memory.release(heldBytes(head));
        if (head.isAtMostOnce()) {
          receiver.onDropped();
        }
      }
    }
  }
}
