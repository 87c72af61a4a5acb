// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sinks;

import java.util.function.Supplier;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.resources.PipelineSpec;
import io.rhizome.node.core.resources.SinkTopics;
import io.rhizome.node.features.pipelines.mqtt.BrokerConnection;
import io.rhizome.node.features.pipelines.mqtt.Brokers;
import io.rhizome.node.features.pipelines.mqtt.Publication;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Publishes results at QoS 1. */
final class MqttOutlet implements Outlet {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final PipelineSpec.Broker broker;
  private final SinkTopics topics;
  private final Brokers brokers;
  private final Supplier<String> clientIds;
  private @Nullable BrokerConnection connection;

  MqttOutlet(PipelineSpec.Broker broker, SinkTopics topics, Brokers brokers, Supplier<String> clientIds) {
    this.broker = broker;
    this.topics = topics;
    this.brokers = brokers;
    this.clientIds = clientIds;
  }

  /** Brokers commonly allow 20 messages in flight. */
  @Override
  public int batchSize() {
    return 20;
  }

  /**
   * A broker refuses a message with a reason code, or by closing the connection, which is all that
   * MQTT 3.1.1 offers. The end of a connection counts as a refusal only if the connection is new.
   */
  @Override
  public Receipt deliver(List<byte[]> results) throws IOException, InterruptedException {
    List<Publication> messages = new ArrayList<>();
    for (byte[] result : results) {
      messages.add(new Publication(topicOf(result), result, false));
    }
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
      return Receipt.refused(String.valueOf(e.getMessage()));
    }
  }

  /** Reads the device from the result, so that queued results follow a change of the topic. */
  private String topicOf(byte[] result) throws IOException {
    String sourceTopic = topics.isPerDevice() ? JSON.readTree(result).path("topic").asText() : "";
    return topics.results(topics.deviceOf(sourceTopic));
  }

  @Override
  public void close() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }
}
