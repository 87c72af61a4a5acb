// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.pipelines.mqtt.BrokerPublisher;
import io.rhizome.node.pipelines.mqtt.Publication;
import io.rhizome.node.policy.resources.SinkTopics;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Publishes results at QoS 1. */
final class MqttOutlet implements Outlet {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final BrokerPublisher publisher;
  private final SinkTopics topics;

  MqttOutlet(BrokerPublisher publisher, SinkTopics topics) {
    this.publisher = publisher;
    this.topics = topics;
  }

  /** Brokers commonly allow 20 messages in flight. */
  @Override
  public int batchSize() {
    return 20;
  }

  @Override
  public Receipt deliver(List<byte[]> results) throws IOException, InterruptedException {
    List<Publication> messages = new ArrayList<>();
    for (byte[] result : results) {
      messages.add(new Publication(topicOf(result), result, false));
    }
    return publisher.publish(messages);
  }

  /** Reads the device from the result, so that queued results follow a change of the topic. */
  private String topicOf(byte[] result) throws IOException {
    String sourceTopic = topics.isPerDevice() ? JSON.readTree(result).path("topic").asText() : "";
    return topics.results(topics.deviceOf(sourceTopic));
  }

  @Override
  public void close() {
    publisher.close();
  }
}
