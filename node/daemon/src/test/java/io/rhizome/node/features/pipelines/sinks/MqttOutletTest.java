// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.core.resources.BrokerClient;
import io.rhizome.node.core.resources.PipelineSpec;
import io.rhizome.node.core.resources.SinkTopics;
import io.rhizome.node.features.pipelines.mqtt.BrokerPublisher;
import io.rhizome.node.features.pipelines.mqtt.Brokers;
import io.rhizome.node.keys.DiskSeal;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MqttOutletTest {
  /** A CONNACK of MQTT 5 with a Maximum Packet Size of 100 bytes. */
  private static final byte[] CONNACK = HexFormat.of().parseHex("20080000052700000064");

  private static final int CONNECT = 0x10;
  private static final int PUBLISH_AT_QOS_1 = 0x32;

  /** The reason code "not authorized". The broker answers with a message's last byte as code. */
  private static final byte FORBIDDEN = (byte) 0x87;

  /** Answers one client, whose packets are below 128 bytes and whose topic has one letter. */
  private static void serve(ServerSocket server) {
    try (Socket client = server.accept()) {
      InputStream in = client.getInputStream();
      for (int type = in.read(); type >= 0; type = in.read()) {
        byte[] body = in.readNBytes(in.read());
        if (type == CONNECT) {
          client.getOutputStream().write(CONNACK);
        } else if (type == PUBLISH_AT_QOS_1) {
          client
              .getOutputStream()
              .write(new byte[] {0x40, 3, body[3], body[4], body[body.length - 1]});
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aResultAboveTheBrokersLimitOrWithAnErrorCodeIsRefused(@TempDir Path dir) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Thread answering = new Thread(() -> serve(server));
      answering.setDaemon(true);
      answering.start();
      PipelineSpec.Broker broker =
          new PipelineSpec.Broker(
              URI.create("mqtt://127.0.0.1:" + server.getLocalPort()),
              new PipelineSpec.Login("", ""),
              true,
              "",
              new BrokerClient("", "", ""));
      byte[] large = new byte[200];
      byte[] small = new byte[10];

      try (Brokers brokers =
              new Brokers(new NodeSecrets(dir, Map.of(), DiskSeal.NONE), NodeRuntime.system());
          MqttOutlet outlet =
              new MqttOutlet(
                  new BrokerPublisher(brokers, broker, () -> "id"), new SinkTopics("p", "t", ""))) {
        assertThat(outlet.deliver(List.of(small))).isEqualTo(Receipt.ACCEPTED);
        Receipt tooLarge = outlet.deliver(List.of(large));
        assertThat(tooLarge.outcome()).isEqualTo(Receipt.Outcome.REFUSED);
        assertThat(tooLarge.reason()).contains("maximum packet size");
        assertThat(tooLarge.tooLarge()).isTrue();
        assertThat(outlet.deliver(List.of(new byte[] {FORBIDDEN})).tooLarge()).isFalse();
        assertThat(outlet.deliver(List.of(new byte[] {FORBIDDEN})).outcome())
            .isEqualTo(Receipt.Outcome.REFUSED);
        assertThat(outlet.deliver(List.of(small))).isEqualTo(Receipt.ACCEPTED);
      }
    }
  }
}
