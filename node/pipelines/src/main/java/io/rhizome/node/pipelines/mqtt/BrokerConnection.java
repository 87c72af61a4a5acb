// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.pipelines.mqtt.PublishWindow.Outgoing;
import io.rhizome.node.policy.resources.PipelineSpec.Broker;
import io.rhizome.node.policy.resources.ServerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a broker, which is never reopened. One thread calls its methods, which block.
 * {@link BrokerSession} bounds every wait. No error holds the password.
 */
public final class BrokerConnection implements AutoCloseable {
  private static final int CONNECT_MILLIS = 5_000;
  private static final int PORT = 1883;
  private static final int TLS_PORT = 8883;

  private final EventLoopGroup loop;
  private final Broker broker;
  private final String clientId;
  private final String password;
  private final @Nullable PrivateKeyEntry certificate;
  private @Nullable SessionDriver driver;
  private boolean closed;

  BrokerConnection(
      Broker broker,
      String clientId,
      String password,
      @Nullable PrivateKeyEntry certificate,
      EventLoopGroup loop) {
    this.broker = broker;
    this.clientId = clientId;
    this.password = password;
    this.certificate = certificate;
    this.loop = loop;
  }

  /**
   * Connects without a session, to publish.
   *
   * @param will the message that the broker publishes unless {@link #close} ends the connection
   */
  public void connect(@Nullable Publication will) throws IOException, InterruptedException {
    open(null, will);
  }

  /** Resumes or begins the client's persistent session, and subscribes at QoS 1. */
  public void subscribe(String filter, Subscriber subscriber, MessageIds ids, SessionWatch watch)
      throws IOException, InterruptedException {
    open(new BrokerSession.Reading(filter, subscriber, ids, watch), null);
  }

  private void open(BrokerSession.@Nullable Reading reading, @Nullable Publication will)
      throws IOException, InterruptedException {
    SslContext tls = broker.url().getScheme().equals("mqtts") ? createTls() : null;
    ServerAddress server =
        ServerAddress.of(broker.url(), tls == null ? PORT : TLS_PORT).orElseThrow();
    String host = server.host();
    int port = server.port();
    InetSocketAddress address = new InetSocketAddress(host, port);
    if (address.isUnresolved()) {
      throw new IOException("broker %s: its host name is unknown".formatted(broker.url()));
    }
    Channel channel = new NioSocketChannel();
    channel.config().setConnectTimeoutMillis(CONNECT_MILLIS);
    if (tls != null) {
      channel.pipeline().addLast(tls.newHandler(channel.alloc(), host, port));
    }
    Packets packets = new Packets(broker.version5());
    SessionDriver opening = new SessionDriver(channel, packets, reading);
    channel.pipeline().addLast(MqttEncoder.INSTANCE, opening);
    Future<?> registered = loop.register(channel);
    driver = opening;
    await(registered);
    await(channel.connect(address));
    opening.start(
        packets.connect(clientId, reading != null, broker.login().username(), password, will));
    await(opening.session.ready);
  }

  private SslContext createTls() throws IOException {
    SslContextBuilder tls = SslContextBuilder.forClient();
    if (certificate != null) {
      tls.keyManager(
          certificate.getPrivateKey(), (X509Certificate[]) certificate.getCertificateChain());
    }
    return tls.trustManager(Authorities.shared().trustManagers(broker.ca()))
        .endpointIdentificationAlgorithm("HTTPS")
        .build();
  }

  /** Publishes at QoS 1, and returns when the broker has acknowledged all messages. */
  public void publish(List<Publication> publications) throws IOException, InterruptedException {
    SessionDriver open = Objects.requireNonNull(driver);
    List<Outgoing> messages =
        publications.stream().map(one -> new Outgoing(one, new CompletableFuture<>())).toList();
    open.execute(() -> messages.forEach(open.session::publish));
    await(
        CompletableFuture.allOf(
            messages.stream().map(Outgoing::done).toArray(CompletableFuture<?>[]::new)));
  }

  /** True unless the connection is open. */
  public boolean isLost() {
    return driver == null || !driver.session.ready.isDone() || driver.session.lost.isDone();
  }

  /** True if the connection has ended for another reason than a time-out. */
  boolean wasCutOff() {
    return driver != null && isLost() && !driver.session.hasTimedOut();
  }

  /** Throws if the connection has ended. */
  public void requireOpen() throws IOException, InterruptedException {
    if (driver != null && driver.session.lost.isDone()) {
      await(driver.session.lost);
    }
  }

  private void await(Future<?> answer) throws IOException, InterruptedException {
    try {
      answer.get();
    } catch (ExecutionException e) {
      Throwable root = rootCause(e);
      String cause = Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
      throw new IOException("broker " + broker.url() + ": " + cause, e.getCause());
    }
  }

  private static Throwable rootCause(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root;
  }

  /** Drops the connection without waiting, as a crash would. Does nothing after {@link #close}. */
  public void abort() {
    if (driver != null && !closed) {
      driver.abort();
    }
  }

  /** Disconnects without waiting. The broker keeps all messages that are not acknowledged. */
  @Override
  public void close() {
    closed = true;
    if (driver != null) {
      driver.close();
    }
  }
}
