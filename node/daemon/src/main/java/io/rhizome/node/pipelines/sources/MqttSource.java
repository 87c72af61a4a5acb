// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import com.google.protobuf.ByteString;
import io.rhizome.node.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.pipelines.mqtt.BrokerMessage;
import io.rhizome.node.resources.PipelineSpec.Subscription;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Reads a topic through a persistent session. All nodes use the same client id, so the session and
 * its unacknowledged messages move with the pipeline's owner.
 */
public final class MqttSource implements InputSource {
  /**
   * Beyond this bound, messages of QoS 0 are dropped, and others pause the connection. Mosquitto
   * 2.0.11 sends a whole backlog ahead of its acknowledgements, and again after a reconnection.
   */
  private static final long MAX_WAITING_BYTES = 16 << 20;

  /** The memory that a waiting message takes besides its payload. */
  private static final int OVERHEAD_BYTES = 1_024;

  private static final long POLL_MILLIS = 250;

  private final Subscription spec;
  private final NodeSecrets secrets;
  private final String clientId;

  /** Creates the source of a pipeline, whose {@code identity} is unique among all meshes. */
  public MqttSource(String identity, Subscription spec, NodeSecrets secrets) {
    this.spec = spec;
    this.secrets = secrets;
    // A new topic needs a new session. Every broker accepts 23 letters and digits.
    clientId =
        "rhizome"
            + SourceInput.idOf(identity, ByteString.copyFromUtf8(spec.topic())).substring(0, 16);
  }

  @Override
  public void read(Receiver receiver) throws IOException, InterruptedException {
    try (BrokerConnection connection = new BrokerConnection(spec.broker(), clientId, secrets)) {
      Inbox inbox = new Inbox(connection, receiver);
      connection.subscribe(spec.topic(), inbox::add);
      receiver.onFlowing();
      while (true) {
        connection.requireOpen();
        inbox.passOne();
      }
    }
  }

  /** The messages of one connection that wait for the pipeline. Thread-safe. */
  private final class Inbox {
    private final BrokerConnection connection;
    private final Receiver receiver;
    private final BlockingQueue<SourceInput> waiting = new LinkedBlockingQueue<>();
    private long bytes;

    Inbox(BrokerConnection connection, Receiver receiver) {
      this.connection = connection;
      this.receiver = receiver;
    }

    synchronized void add(BrokerMessage message) {
      boolean once = message.packetId() == 0;
      if (once && bytes >= MAX_WAITING_BYTES) {
        message.acknowledge().run();
        receiver.onDropped();
        return;
      }
      Object number = once ? UUID.randomUUID() : message.packetId();
      String id =
          SourceInput.idOf(clientId + " " + number + " " + message.topic(), message.payload());
      waiting.add(
          new SourceInput(
              id,
              message.topic(),
              message.payload(),
              System.currentTimeMillis(),
              System.nanoTime(),
              message.acknowledge()));
      bytes += OVERHEAD_BYTES + message.payload().size();
      if (!once && bytes >= MAX_WAITING_BYTES) {
        connection.setReading(false);
      }
    }

    /** Passes the oldest message to the pipeline, if one comes soon. Blocks. */
    void passOne() throws InterruptedException {
      SourceInput input = waiting.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      if (input != null) {
        release(input);
        receiver.receive(input);
      }
    }

    private synchronized void release(SourceInput input) {
      bytes -= OVERHEAD_BYTES + input.content().size();
      if (bytes < MAX_WAITING_BYTES) {
        connection.setReading(true);
      }
    }
  }
}
