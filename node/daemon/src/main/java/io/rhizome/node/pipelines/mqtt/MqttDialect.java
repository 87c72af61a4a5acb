// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.hivemq.client.mqtt.MqttClientBuilder;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3AsyncClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import io.reactivex.Flowable;
import java.util.concurrent.CompletableFuture;

/** The calls that the client library has once for each version of MQTT. None blocks. */
interface MqttDialect {
  /** A broker that has been silent for twice this long counts as lost. */
  int KEEP_ALIVE_SECONDS = 5;

  /** Connects, with a session that never expires or with none. */
  CompletableFuture<?> connect(boolean persistent);

  /** All incoming messages, each of which must be acknowledged. */
  Flowable<BrokerMessage> messages();

  CompletableFuture<?> subscribe(String filter);

  CompletableFuture<?> publish(String topic, byte[] payload);

  CompletableFuture<?> disconnect();

  /** MQTT 3.1.1. */
  final class Version3 implements MqttDialect {
    private final Mqtt3AsyncClient client;

    Version3(MqttClientBuilder common, String user, byte[] password) {
      Mqtt3ClientBuilder builder = common.useMqttVersion3();
      if (!user.isEmpty()) {
        builder = builder.simpleAuth().username(user).password(password).applySimpleAuth();
      }
      client = builder.buildAsync();
    }

    @Override
    public CompletableFuture<?> connect(boolean persistent) {
      return client.connectWith().cleanSession(!persistent).keepAlive(KEEP_ALIVE_SECONDS).send();
    }

    @Override
    public Flowable<BrokerMessage> messages() {
      return client.toRx().publishes(MqttGlobalPublishFilter.ALL, true).map(BrokerMessage::of);
    }

    @Override
    public CompletableFuture<?> subscribe(String filter) {
      return client.subscribeWith().topicFilter(filter).qos(MqttQos.AT_LEAST_ONCE).send();
    }

    @Override
    public CompletableFuture<?> publish(String topic, byte[] payload) {
      return client.publishWith().topic(topic).qos(MqttQos.AT_LEAST_ONCE).payload(payload).send();
    }

    @Override
    public CompletableFuture<?> disconnect() {
      return client.disconnect();
    }
  }

  /**
   * MQTT 5. It sets no Receive Maximum, so the broker's own limit applies: Mosquitto 2.0.11 exceeds
   * a client's, which the library answers by disconnecting.
   */
  final class Version5 implements MqttDialect {
    private final Mqtt5AsyncClient client;

    Version5(MqttClientBuilder common, String user, byte[] password) {
      Mqtt5ClientBuilder builder = common.useMqttVersion5();
      if (!user.isEmpty()) {
        builder = builder.simpleAuth().username(user).password(password).applySimpleAuth();
      }
      client = builder.buildAsync();
    }

    @Override
    public CompletableFuture<?> connect(boolean persistent) {
      var connect = client.connectWith().cleanStart(!persistent).keepAlive(KEEP_ALIVE_SECONDS);
      return (persistent ? connect.noSessionExpiry() : connect).send();
    }

    @Override
    public Flowable<BrokerMessage> messages() {
      return client.toRx().publishes(MqttGlobalPublishFilter.ALL, true).map(BrokerMessage::of);
    }

    @Override
    public CompletableFuture<?> subscribe(String filter) {
      return client
          .subscribeWith()
          .topicFilter(filter)
          .qos(MqttQos.AT_LEAST_ONCE)
          .retainHandling(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST)
          .send();
    }

    @Override
    public CompletableFuture<?> publish(String topic, byte[] payload) {
      return client
          .publishWith()
          .topic(topic)
          .qos(MqttQos.AT_LEAST_ONCE)
          .payload(payload)
          .send()
          .thenCompose(
              result ->
                  result
                      .getError()
                      .map(CompletableFuture::failedFuture)
                      .orElse(CompletableFuture.completedFuture(result)));
    }

    @Override
    public CompletableFuture<?> disconnect() {
      return client.disconnect();
    }
  }
}
