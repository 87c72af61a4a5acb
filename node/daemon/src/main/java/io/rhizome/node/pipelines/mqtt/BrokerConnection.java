// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import com.hivemq.client.internal.mqtt.MqttClientConnectionConfig;
import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientBuilder;
import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.exceptions.MqttEncodeException;
import com.hivemq.client.mqtt.lifecycle.MqttClientConnectedContext;
import io.netty.channel.Channel;
import io.reactivex.disposables.Disposable;
import io.rhizome.node.outbound.Authorities;
import io.rhizome.node.resources.PipelineSpec.Broker;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One connection to a broker, which is never reopened. One thread calls its methods, which block.
 * No error holds the password.
 */
public final class BrokerConnection implements AutoCloseable {
  private static final long CONNECT_SECONDS = 5;

  /** Bounds every wait. A dead broker is noticed earlier, by its missing pings. */
  private static final long ANSWER_SECONDS = 60;

  private final Broker broker;
  private final MqttDialect dialect;
  private final CompletableFuture<Object> lost = new CompletableFuture<>();
  private CompletableFuture<?> connected = CompletableFuture.completedFuture(null);
  private @Nullable Disposable receiving;
  private volatile @Nullable Channel channel;

  /** Prepares a connection, and reads its password. */
  public BrokerConnection(Broker broker, String clientId, NodeSecrets secrets) throws IOException {
    this.broker = broker;
    boolean tls = broker.url().getScheme().equals("mqtts");
    int port = broker.url().getPort();
    MqttClientBuilder client =
        MqttClient.builder()
            .identifier(clientId)
            .addConnectedListener(this::onConnected)
            .addDisconnectedListener(context -> lost.completeExceptionally(context.getCause()))
            .executorConfig()
            .nettyThreads(1)
            .applyExecutorConfig()
            .transportConfig()
            .serverHost(broker.url().getHost())
            .serverPort(
                port > 0
                    ? port
                    : tls ? MqttClient.DEFAULT_SERVER_PORT_SSL : MqttClient.DEFAULT_SERVER_PORT)
            .sslConfig(tls ? tlsConfig(broker.ca()) : null)
            .socketConnectTimeout(CONNECT_SECONDS, TimeUnit.SECONDS)
            .mqttConnectTimeout(CONNECT_SECONDS, TimeUnit.SECONDS)
            .applyTransportConfig();
    String user = broker.login().username();
    String secret = broker.login().passwordSecret();
    byte[] password =
        (secret.isEmpty() ? "" : secrets.read(secret)).getBytes(StandardCharsets.UTF_8);
    dialect =
        broker.version5()
            ? new MqttDialect.Version5(client, user, password)
            : new MqttDialect.Version3(client, user, password);
  }

  /** The client verifies the broker's host name with either kind of trust. */
  private static MqttClientSslConfig tlsConfig(String ca) throws IOException {
    return MqttClientSslConfig.builder()
        .trustManagerFactory(Authorities.shared().trustManagers(ca))
        .build();
  }

  private void onConnected(MqttClientConnectedContext context) {
    context
        .getClientConfig()
        .getConnectionConfig()
        .ifPresent(config -> channel = ((MqttClientConnectionConfig) config).getChannel());
  }

  /**
   * Stops or resumes reading from the socket, while acknowledgements still go out. The library has
   * no such control. A pause of more than a few seconds ends the connection, because it hides the
   * answers to pings. Thread-safe; does not block.
   */
  public void setReading(boolean reading) {
    Channel open = channel;
    if (open != null && open.isActive()) {
      open.config().setAutoRead(reading);
    }
  }

  /** Connects without a session, to publish. */
  public void connect() throws IOException, InterruptedException {
    connected = dialect.connect(false);
    await(connected);
  }

  /**
   * Resumes or begins the client's persistent session, and subscribes at QoS 1.
   *
   * @param receiver gets the messages in order, one at a time; must not block
   */
  public void subscribe(String filter, Consumer<BrokerMessage> receiver)
      throws IOException, InterruptedException {
    // The session's messages follow the CONNACK at once, so the receiver must be there before.
    receiving = dialect.messages().subscribe(receiver::accept, lost::completeExceptionally);
    connected = dialect.connect(true);
    await(connected);
    await(dialect.subscribe(filter));
  }

  /** Publishes at QoS 1, and returns when the broker has acknowledged all messages. */
  public void publish(String topic, List<byte[]> payloads)
      throws IOException, InterruptedException {
    await(
        CompletableFuture.allOf(
            payloads.stream()
                .map(one -> dialect.publish(topic, one))
                .toArray(CompletableFuture<?>[]::new)));
  }

  /** Tests whether publishing failed on the Maximum Packet Size that the broker announced. */
  public static boolean isTooLarge(IOException failure) {
    return rootCause(failure) instanceof MqttEncodeException;
  }

  public boolean isLost() {
    return lost.isDone();
  }

  /** Throws if the connection has ended. */
  public void requireOpen() throws IOException, InterruptedException {
    if (isLost()) {
      await(lost);
    }
  }

  private void await(CompletableFuture<?> answer) throws IOException, InterruptedException {
    try {
      answer.get(ANSWER_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IOException(
          "broker %s did not answer within %d s".formatted(broker.url(), ANSWER_SECONDS), e);
    } catch (ExecutionException e) {
      throw new IOException("broker " + broker.url() + ": " + describe(e), e);
    }
  }

  private static String describe(Throwable failure) {
    Throwable root = rootCause(failure);
    return Objects.requireNonNullElse(root.getMessage(), root.getClass().getSimpleName());
  }

  private static Throwable rootCause(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return root;
  }

  /** Disconnects without waiting. The broker keeps all messages that are not acknowledged. */
  @Override
  public void close() {
    Disposable receiver = receiving;
    // The client acknowledges messages that have no receiver, so the receiver goes last.
    var unused =
        connected
            .thenCompose(done -> dialect.disconnect())
            .whenComplete(
                (done, wasLostAlready) -> {
                  if (receiver != null) {
                    receiver.dispose();
                  }
                });
  }
}
