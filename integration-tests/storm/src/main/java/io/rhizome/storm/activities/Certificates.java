// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a client with a true clock and the mesh's CA verifies each node by its stable name,
 * wherever the node has moved and whatever its clock shows.
 */
public final class Certificates implements Activity {
  private static final Duration PAUSE = Duration.ofSeconds(15);

  /** A node believes a clock that has jumped after three minutes, unless a peer disputes it. */
  private static final Duration DOUBT = Duration.ofSeconds(170);

  private final Stage stage;

  public Certificates(Stage stage) {
    this.stage = stage;
  }

  @Override
  public void run() throws Exception {
    Random random = stage.world().random("certificates");
    stage.repeat(
        PAUSE,
        random,
        () -> {
          List<MeshNode> wrong =
              stage.running().stream()
                  .filter(node -> outages(node, "clock").findAny().isPresent())
                  .toList();
          MeshNode node =
              Stage.pick(wrong.isEmpty() ? stage.running() : wrong, random).orElse(null);
          if (node != null) {
            checkDates(node);
          }
        });
  }

  /** A new node or key is self-signed until its operator has certified it, so only dates count. */
  private void checkDates(MeshNode node) throws IOException {
    Throwable failure = connect(stage.mesh(), node);
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if ((cause instanceof CertificateExpiredException
              || cause instanceof CertificateNotYetValidException)
          && !mayBelieveItsClock(node)) {
        stage.world().violation("a node's certificate is valid", node + ": " + cause);
      }
    }
    if (failure == null && outages(node, "clock").findAny().isPresent()) {
      stage.world().reached("a certificate is valid under a wrong clock");
    }
  }

  private Stream<Outage> outages(MeshNode node, String kind) {
    return stage.outagesSince(stage.world().now()).stream()
        .filter(outage -> outage.kind().equals(kind) && outage.victims().contains(node));
  }

  /** A node that starts under a wrong clock has seen no jump. */
  private boolean mayBelieveItsClock(MeshNode node) {
    return outages(node, "clock")
        .anyMatch(clock ->
            stage.world().now().minus(clock.start()).compareTo(DOUBT) > 0
                || stage.outagesSince(clock.start()).stream()
                    .anyMatch(other -> other.isDown(node)));
  }

  /** Returns the failure of a call to a node's stable name, or null if there is none. */
  public static @Nullable Throwable connect(Mesh mesh, MeshNode node) throws IOException {
    return connect(mesh, node, HostNames.stableName(node.readId()));
  }

  /** Returns the failure of a call that verifies a node as {@code host}, or null. */
  public static @Nullable Throwable connect(Mesh mesh, MeshNode node, String host)
      throws IOException {
    return connect(mesh.operatorKey().resolveSibling(MeshAuthority.CERTIFICATE_FILE), node, host);
  }

  /** Like {@link #connect(Mesh, MeshNode, String)}, for a client with this file of CAs. */
  public static @Nullable Throwable connect(Path authorities, MeshNode node, String host)
      throws IOException {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(new InetSocketAddress(node.address(), NodeAddress.PORT))
            .overrideAuthority(host)
            .sslContext(GrpcSslContexts.forClient().trustManager(authorities.toFile()).build())
            .build();
    try {
      var _ =
          HealthGrpc.newBlockingStub(channel)
              .withDeadlineAfter(PAUSE.toSeconds(), TimeUnit.SECONDS)
              .check(HealthCheckRequest.getDefaultInstance());
      return null;
    } catch (StatusRuntimeException e) {
      return e;
    } finally {
      channel.shutdownNow();
    }
  }

  @Override
  public List<String> unmet() throws IOException {
    List<String> unmet = new ArrayList<>();
    for (MeshNode node : stage.members()) {
      replaceRenewers(node);
      Throwable failure = connect(stage.mesh(), node);
      if (failure != null) {
        unmet.add(
            node + " is not verified by its stable name: " + failure + ", " + failure.getCause());
      }
    }
    return unmet;
  }

  /** Follows the remedy for a node whose renewers the storm has all retired or given new keys. */
  private void replaceRenewers(MeshNode node) {
    if (ListedProblems.at(stage.mesh(), node)
        .flatMap(listed -> listed.find("certificate-expiry", node.name()))
        .filter(problem -> problem.summary().contains("renewers have left"))
        .isPresent()) {
      var _ = stage.mesh().operate(node, "node", "certify", "--due");
    }
  }
}
