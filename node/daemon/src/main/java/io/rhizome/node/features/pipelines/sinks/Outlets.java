// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sinks;

import java.util.HexFormat;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.core.resources.PipelineSpec;
import io.rhizome.node.core.resources.SinkTopics;
import io.rhizome.node.features.pipelines.mqtt.Brokers;

/** Creates the outlets of sinks from the parts of the node that reach brokers and webhooks. */
public record Outlets(
    String node, Brokers brokers, OutboundHttp http, NodeSecrets secrets, NodeRuntime runtime) {
  Outlet create(PipelineSpec pipeline, PipelineSpec.Sink sink) {
    return sink.destination() instanceof PipelineSpec.Topic topic
        ? new MqttOutlet(topic.broker(), SinkTopics.of(pipeline, topic), brokers, () -> topic.broker().client().resultsId(node).orElseGet(this::randomClientId))
        : new WebhookOutlet(((PipelineSpec.Hook) sink.destination()).webhook(), secrets, http);
  }

String randomClientId() { return "rhizome" + HexFormat.of().toHexDigits(runtime.random().nextLong()); }
}
