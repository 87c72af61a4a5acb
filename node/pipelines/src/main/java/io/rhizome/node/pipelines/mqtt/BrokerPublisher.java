// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.policy.resources.PipelineSpec.Broker;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Publishes on a connection that it opens when it needs one. One thread calls it. Blocks. */
public final class BrokerPublisher implements AutoCloseable {
  private final Brokers brokers;
  private final Broker broker;
  private final Supplier<String> clientIds;
  private @Nullable BrokerConnection connection;

  public BrokerPublisher(Brokers brokers, Broker broker, Supplier<String> clientIds) {
    this.brokers = brokers;
    this.broker = broker;
    this.clientIds = clientIds;
  }

  /**
   * Publishes at QoS 1. A broker refuses a message with a reason code, or by closing the
   * connection, which is all that MQTT 3.1.1 offers. The end of a connection counts as a refusal
   * only if the connection is new.
   *
   * @throws IOException if the broker gave no answer
   */
  public Receipt publish(List<Publication> messages) throws IOException, InterruptedException {
    BrokerConnection open = connection;
    boolean isNew = false;
    if (open == null || open.isLost()) {
      close();
      open = brokers.prepare(broker, clientIds.get());
      connection = open;
      open.connect(null);
      isNew = true;
    }
    try {
      open.publish(messages);
      return Receipt.ACCEPTED;
    } catch (IOException e) {
      if (open.isLost() && !isNew) {
        throw e;
      }
      String reason = String.valueOf(e.getMessage());
      return open.wasCutOff() || e.getCause() instanceof MessageTooLargeException
          ? Receipt.refusedAsTooLarge(reason)
          : Receipt.refused(reason);
    }
  }

  /** Releases the connection. A later message opens another. */
  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}
