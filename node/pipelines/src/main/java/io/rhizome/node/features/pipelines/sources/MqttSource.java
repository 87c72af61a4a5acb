// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.resources.PipelineSpec.Subscription;
import io.rhizome.node.features.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.features.pipelines.mqtt.BrokerMessage;
import io.rhizome.node.features.pipelines.mqtt.BrokerMessage.Head;
import io.rhizome.node.features.pipelines.mqtt.Brokers;
import io.rhizome.node.features.pipelines.mqtt.MessageIds;
import io.rhizome.node.features.pipelines.mqtt.SessionWatch;
import io.rhizome.node.features.pipelines.mqtt.Subscriber;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Reads a topic through a persistent session. All nodes use the same client id, so the session and
 * its unacknowledged messages move with the pipeline's owner.
 */
public final class MqttSource implements InputSource {
  private static final long POLL_MILLIS = 250;

  private final Subscription spec;
  private final Brokers brokers;
  private final MessageIds ids;
  private final SessionWatch watch;
  private final InputMemory.Share memory;
  private final String clientId;
  private final NodeRuntime runtime;

  private record Arrival(BrokerMessage message, long timeMillis, long nanos) {}

  /** Creates the source of a pipeline, whose {@code identity} is unique among all meshes. */
  public MqttSource(
      String identity,
      Subscription spec,
      Brokers brokers,
      MessageIds ids,
      SessionWatch watch,
      InputMemory memory,
      NodeRuntime runtime) {
    this.spec = spec;
    this.brokers = brokers;
    this.ids = ids;
    this.watch = watch;
    this.runtime = runtime;
    this.memory = memory.newShare();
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
    try (Inbox inbox = new Inbox(receiver);
        BrokerConnection connection = brokers.prepare(spec.broker(), clientId)) {
      connection.subscribe(spec.topic(), inbox, ids, watch);
      receiver.onFlowing();
      while (true) {
        connection.requireOpen();
        inbox.passOne();
      }
    }
  }

  private boolean isTooLarge(Head head) {
    return head.payloadBytes() > memory.maxInputBytes();
  }

  private int heldBytes(Head head) {
    return Character.BYTES * head.topic().length() + (isTooLarge(head) ? 0 : head.payloadBytes());
  }

  private SourceInput toInput(Arrival arrival) {
    BrokerMessage message = arrival.message();
    Head head = message.head();
    Runnable acknowledge = message.acknowledge();
    ObjectNode marks = JsonNodeFactory.instance.objectNode();
    return new SourceInput(
        SourceInput.idOf(clientId + " " + message.serial() + " " + head.topic(), message.payload()),
        head.topic(),
        message.payload(),
        arrival.timeMillis(),
        arrival.nanos(),
        () -> {
          memory.release(heldBytes(head));
          acknowledge.run();
        },
        isTooLarge(head)
            ? "the message has %d bytes, more than the %d of request.maxBytes; send less, or raise that setting"
                .formatted(head.payloadBytes(), memory.maxInputBytes())
            : "",
        null,
        head.retained() ? marks.put(SourceInput.RETAINED, true) : marks);
  }

  @Override
  public void close() {
    memory.close();
  }

  /**
   * The messages of one connection that wait for the pipeline. Only memory bounds them: Mosquitto
   * 2.0.11 sends a whole backlog ahead of its acknowledgements. Thread-safe.
   */
  private final class Inbox implements Subscriber, AutoCloseable {
    private final Receiver receiver;
    private final BlockingQueue<Arrival> waiting = new LinkedBlockingQueue<>();

    /** The messages that wait, and the one that is arriving. */
    private final Deque<Head> held = new ArrayDeque<>();

    private boolean closed;

    Inbox(Receiver receiver) {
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
      waiting.add(new Arrival(message, runtime.wallMillis(), runtime.nanos()));
    }

    /** Passes the oldest message to the pipeline, if one comes soon. Blocks. */
    void passOne() throws InterruptedException {
      Arrival next = waiting.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      if (next != null) {
        synchronized (this) {
          held.remove();
        }
        receiver.receive(toInput(next));
      }
    }

    /** Releases the waiting messages. The broker sends those of QoS 1 again. */
    @Override
    public synchronized void close() {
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
