// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.resources.PipelineSpec;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/** Publishes results at QoS 1. */
final class MqttOutlet implements Outlet {
  private final PipelineSpec.Topic topic;
  private final NodeSecrets secrets;
  private @Nullable BrokerConnection connection;

  /** The results of a failed batch go singly, so that one bad result repeats no others. */
  private int singlesLeft;

  MqttOutlet(PipelineSpec.Topic topic, NodeSecrets secrets) {
    this.topic = topic;
    this.secrets = secrets;
  }

  /** Brokers commonly allow 20 messages in flight. */
  @Override
  public int batchSize() {
    return singlesLeft > 0 ? 1 : 20;
  }

  @Override
  public Optional<String> deliver(List<byte[]> results) throws IOException, InterruptedException {
    BrokerConnection open = connection;
    if (open == null || open.isLost()) {
      close();
      String clientId =
          "rhizome" + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
      open = new BrokerConnection(topic.broker(), clientId, secrets);
      connection = open;
      open.connect();
    }
    Optional<String> refusal = Optional.empty();
    try {
      open.publish(topic.topic(), results);
    } catch (IOException e) {
      if (results.size() > 1 || !BrokerConnection.isTooLarge(e)) {
        singlesLeft = Math.max(singlesLeft, results.size());
        throw e;
      }
      refusal = Optional.of("a result was dropped: " + e.getMessage());
    }
    singlesLeft = Math.max(0, singlesLeft - 1);
    return refusal;
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}
