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
import java.util.concurrent.atomic.AtomicLong;

/**
 * Reads a topic through a persistent session. All nodes use the same client id, so the session and
 * its unacknowledged messages move with the pipeline's owner.
 */
public final class MqttSource implements InputSource {
  /** Messages of QoS 0 are dropped beyond this bound, since the broker does not wait for them. */
  private static final long MAX_QOS_0_BYTES = 16 << 20;

  /**
   * Other messages end the connection beyond this bound, and stay at the broker. Some brokers send
   * a whole backlog ahead of its acknowledgements.
   */
  private static final long MAX_WAITING_BYTES = 48 << 20;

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
    while (true) {
      try (BrokerConnection connection = new BrokerConnection(spec.broker(), clientId, secrets)) {
        new Inbox(connection, receiver).readUntilFull();
      }
    }
  }

  /** The messages of one connection that wait for the pipeline. */
  private final class Inbox {
    private final BrokerConnection connection;
    private final Receiver receiver;
    private final BlockingQueue<SourceInput> waiting = new LinkedBlockingQueue<>();
    private final AtomicLong bytes = new AtomicLong();
    private volatile boolean full;
    private volatile boolean progressed;

    Inbox(BrokerConnection connection, Receiver receiver) {
      this.connection = connection;
      this.receiver = receiver;
    }

    /** Returns if the inbox ran full after some progress, so that another connection helps. */
    void readUntilFull() throws IOException, InterruptedException {
      try {
        connection.subscribe(spec.topic(), this::add);
        receiver.onFlowing();
        while (true) {
          connection.requireOpen();
          SourceInput input = waiting.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
          if (input != null) {
            bytes.addAndGet(-OVERHEAD_BYTES - input.content().size());
            receiver.receive(input);
          }
        }
      } catch (IOException e) {
        if (!full) {
          throw e;
        }
        if (!progressed) {
          throw new IOException(
              "the broker sent more than %d MiB at once; lower its limit of messages in flight"
                  .formatted(MAX_WAITING_BYTES >> 20),
              e);
        }
      }
    }

    private void add(BrokerMessage message) {
      if (full) {
        return;
      }
      boolean once = message.packetId() == 0;
      if (once && bytes.get() >= MAX_QOS_0_BYTES) {
        message.acknowledge().run();
        receiver.onDropped();
      } else if (bytes.get() >= MAX_WAITING_BYTES) {
        full = true;
        connection.close();
      } else {
        Object number = once ? UUID.randomUUID() : message.packetId();
        String id =
            SourceInput.idOf(clientId + " " + number + " " + message.topic(), message.payload());
        Runnable acknowledge =
            () -> {
              if (!full) {
                progressed = true;
              }
              message.acknowledge().run();
            };
        bytes.addAndGet(OVERHEAD_BYTES + message.payload().size());
        waiting.add(
            new SourceInput(
                id,
                message.topic(),
                message.payload(),
                System.currentTimeMillis(),
                System.nanoTime(),
                acknowledge));
      }
    }
  }
}
