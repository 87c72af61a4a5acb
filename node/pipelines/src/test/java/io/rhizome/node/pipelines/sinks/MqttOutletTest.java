// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.SelfSigned;
import io.rhizome.node.pipelines.mqtt.BrokerPublisher;
import io.rhizome.node.pipelines.mqtt.Brokers;
import io.rhizome.node.pipelines.mqtt.Publication;
import io.rhizome.node.policy.resources.BrokerClient;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.SinkTopics;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import javax.net.ssl.SSLServerSocket;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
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

  @Test
  @Tag("slow")
  void aBrokerThatRequiresACertificateGetsTheOneInTheSecret(@TempDir Path dir) throws Exception {
    Identity identity = Identity.generate();
    X509Certificate certificate = certifyForLoopback(identity);
    String pem = Pem.block("CERTIFICATE", certificate.getEncoded());
    String key = Pem.block("PRIVATE KEY", identity.privateKey().getEncoded());
    NodeSecrets secrets =
        new NodeSecrets(
            dir, Map.of("RHIZOME_SECRET_CERT", pem, "RHIZOME_SECRET_KEY", key), DiskSeal.NONE);
    JdkSslContext tls =
        (JdkSslContext)
            SslContextBuilder.forServer(identity.privateKey(), certificate)
                .trustManager(certificate)
                .sslProvider(SslProvider.JDK)
                .build();
    try (SSLServerSocket server =
            (SSLServerSocket)
                tls.context()
                    .getServerSocketFactory()
                    .createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Brokers brokers = new Brokers(secrets, NodeRuntime.system())) {
      server.setNeedClientAuth(true);
      Thread answering = new Thread(() -> serve(server));
      answering.setDaemon(true);
      answering.start();
      Function<String, PipelineSpec.Broker> withKey =
          secret ->
              new PipelineSpec.Broker(
                  URI.create("mqtts://127.0.0.1:" + server.getLocalPort()),
                  new PipelineSpec.Login("", ""),
                  true,
                  pem,
                  new BrokerClient("", "cert", secret));

      assertThatThrownBy(() -> brokers.prepare(withKey.apply("cert"), "id"))
          .hasMessage("secrets/cert: no private key in PEM form in it");
      try (BrokerPublisher publisher =
          new BrokerPublisher(brokers, withKey.apply("key"), () -> "id")) {
        assertThat(publisher.publish(List.of(new Publication("t", new byte[1], false))))
            .isEqualTo(Receipt.ACCEPTED);
      }
    }
  }

  private static X509Certificate certifyForLoopback(Identity identity) throws Exception {
    return SelfSigned.read(
        new JcaX509v3CertificateBuilder(
                identity.certificate(),
                BigInteger.ONE,
                identity.certificate().getNotBefore(),
                identity.certificate().getNotAfter(),
                identity.certificate().getSubjectX500Principal(),
                identity.publicKey())
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")))
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(identity.privateKey()))
            .getEncoded());
  }
}
