// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.identity.PemPair;
import io.rhizome.node.policy.resources.BrokerClient;
import io.rhizome.node.policy.resources.PipelineSpec.Broker;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.security.KeyStore.PrivateKeyEntry;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates a node's connections to brokers. One thread serves them all, and starts with the first.
 * Thread-safe.
 */
public final class Brokers implements AutoCloseable {
  private static final long CLOSE_SECONDS = 2;

  private final NodeSecrets secrets;
  private final NodeRuntime runtime;
  private @Nullable EventLoopGroup loop;
  private boolean closed;

  public Brokers(NodeSecrets secrets, NodeRuntime runtime) {
    this.secrets = secrets;
    this.runtime = runtime;
  }

  /** Prepares a connection, and reads its secrets. */
  public BrokerConnection prepare(Broker broker, String clientId) throws IOException {
    String secret = broker.login().passwordSecret();
    String password = secret.isEmpty() ? "" : secrets.read(secret);
    return new BrokerConnection(
        broker, clientId, password, readCertificate(broker.client()), loop());
  }

  private @Nullable PrivateKeyEntry readCertificate(BrokerClient client) throws IOException {
    if (client.certificateSecret().isEmpty()) {
      return null;
    }
    try {
      return PemPair.parse(readPem(client.certificateSecret()), readPem(client.keySecret()));
    } catch (ConfigException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private PemPair.Text readPem(String secret) throws IOException {
    return new PemPair.Text("secrets/" + secret, secrets.readLines(secret));
  }

  private synchronized EventLoopGroup loop() throws IOException {
    if (closed) {
      throw new IOException("the node is stopping");
    }
    if (loop == null) {
      loop =
          new MultiThreadIoEventLoopGroup(
              1, runtime.threads("rhizome-mqtt"), NioIoHandler.newFactory());
    }
    return loop;
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (loop != null) {
      var _ = loop.shutdownGracefully(0, CLOSE_SECONDS, TimeUnit.SECONDS);
    }
  }
}
