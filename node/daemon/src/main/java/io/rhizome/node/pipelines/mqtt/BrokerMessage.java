// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.hivemq.client.internal.mqtt.message.MqttStatefulMessage;
import com.hivemq.client.internal.mqtt.message.publish.mqtt3.Mqtt3PublishView;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.message.publish.Mqtt3Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/**
 * A message from a broker.
 *
 * @param packetId the broker's number, which stays the same if it sends the message again; 0 at QoS
 *     0
 * @param acknowledge tells the broker to forget the message. It does not block, and does nothing
 *     after the connection has ended.
 */
public record BrokerMessage(String topic, ByteString payload, int packetId, Runnable acknowledge) {

  static BrokerMessage of(Mqtt3Publish publish) throws ReflectiveOperationException {
    return of(((Mqtt3PublishView) publish).getDelegate());
  }

  static BrokerMessage of(Mqtt5Publish publish) throws ReflectiveOperationException {
    return new BrokerMessage(
        publish.getTopic().toString(),
        publish.getPayload().map(UnsafeByteOperations::unsafeWrap).orElse(ByteString.EMPTY),
        publish.getQos() == MqttQos.AT_MOST_ONCE ? 0 : packetId(publish),
        () -> acknowledge(publish));
  }

  /**
   * Reads the packet identifier, for which the library has no accessor. Nothing else tells a
   * message that is sent again from a new one with the same payload.
   */
  private static int packetId(Mqtt5Publish publish) throws ReflectiveOperationException {
    Object part = publish;
    for (String name : List.of("confirmable", "publishWithFlows", "publish")) {
      Field field = part.getClass().getDeclaredField(name);
      field.setAccessible(true);
      part = field.get(part);
    }
    return ((MqttStatefulMessage.WithId<?>) part).getPacketIdentifier();
  }

  private static void acknowledge(Mqtt5Publish publish) {
    try {
      publish.acknowledge();
    } catch (RejectedExecutionException e) {
      // The connection and its thread are gone, so the broker sends the message again.
    }
  }
}
