// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.pipelines.mqtt.BrokerPublisher;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.SinkTopics;
import java.util.HexFormat;

/** Creates the outlets of sinks from the parts of the node that reach brokers and webhooks. */
public record Outlets(
    String node, Brokers brokers, OutboundHttp http, NodeSecrets secrets, NodeRuntime runtime) {
  Outlet create(PipelineSpec pipeline, PipelineSpec.Sink sink) {
    return sink.destination() instanceof PipelineSpec.Topic topic
        ? new MqttOutlet(
            publisher(topic.broker(), topic.broker().client().resultsId(node).orElse("")),
            SinkTopics.of(pipeline, topic))
        : new WebhookOutlet(((PipelineSpec.Hook) sink.destination()).webhook(), secrets, http);
  }

  /** Creates a publisher. If {@code clientId} is empty, each connection takes a random one. */
  BrokerPublisher publisher(PipelineSpec.Broker broker, String clientId) {
    return new BrokerPublisher(
        brokers, broker, () -> clientId.isEmpty() ? randomClientId() : clientId);
  }

  private String randomClientId() {
    return "rhizome" + HexFormat.of().toHexDigits(runtime.random().nextLong());
  }
}
