// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeAddress.Transport;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.config.NodeConfig.PemFiles;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.sealing.NodeSealing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome node health}: a health check for containers and scripts. */
@Command(
    name = "health",
    description = "Exit 0 if a node is serving, 1 if it is starting, draining or unreachable.")
public final class HealthCommand implements Callable<Integer> {
  /** Includes the loading of this process's network classes, which is slow on a busy machine. */
  private static final long HEALTH_SECONDS = 10;

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodeOption node = new NodeOption();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description =
          "The directory of a local node, from which its address and key are read (default: "
              + "use --node).")
  @Nullable Path dir;

  @Override
  public Integer call() throws IOException {
    try (NodeClient client = dir == null ? node.connect() : local(dir)) {
      ServingStatus status = check(client);
      spec.commandLine().getOut().println(status);
      return status == ServingStatus.SERVING ? 0 : ExitStatus.FAILED;
    }
  }

  static ServingStatus check(NodeClient client) {
    return HealthGrpc.newBlockingStub(client.channel())
        .withDeadlineAfter(HEALTH_SECONDS, TimeUnit.SECONDS)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }

  /** Returns false also while the node has not opened its port. */
  static boolean isServing(NodeClient client) {
    try {
      return check(client) == ServingStatus.SERVING;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  private static NodeClient local(Path dir) throws IOException {
    return local(
        NodeConfig.load(
            ConfigFile.existing(dir.resolve(NodeConfig.FILE)), System.getenv(), new TreeMap<>()));
  }

  static NodeClient local(NodeConfig config) throws IOException {
    return new NodeClient(localAddress(config), Credentials.NONE);
  }

  /** Returns the address at which this machine reaches the node of these settings. */
  static NodeAddress localAddress(NodeConfig config) throws IOException {
    boolean anywhere = List.of("0.0.0.0", "::").contains(config.api().bind());
    Endpoint endpoint =
        new Endpoint(anywhere ? "127.0.0.1" : config.api().bind(), config.api().port());
    return config.apiPlaintext() || config.apiTrustsLoopback()
        ? new NodeAddress(endpoint, Transport.PLAIN, null)
        : new NodeAddress(endpoint, Transport.TLS, shownKey(config));
  }

  private static NodeId shownKey(NodeConfig config) throws IOException {
    PemFiles files = config.apiCertificate();
    return files == null
        ? NodeSealing.nodeId(config.data())
        : PublicKeys.idInCertificate(files.certificate());
  }
}
