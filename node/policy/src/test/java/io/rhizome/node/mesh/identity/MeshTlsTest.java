// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.Patience;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.Roster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MeshTlsTest {
  @TempDir Path dir;
  private Identity serving;
  private Identity calling;
  private Identity stranger;
  private EnrolledMembers roster;
  private Server server;
  private @Nullable ManagedChannel channel;
  private final AtomicReference<@Nullable SSLSession> session = new AtomicReference<>();

  @BeforeEach
  void startAServer() throws Exception {
    serving = Identity.loadOrCreate(dir.resolve("serving.key"));
    calling = Identity.loadOrCreate(dir.resolve("calling.key"));
    stranger = Identity.loadOrCreate(dir.resolve("stranger.key"));
    roster =
        EnrollmentFixtures.of(
            new Roster(
                List.of(
                    Roster.Entry.of("serving", serving, new TreeMap<>()),
                    Roster.Entry.of("calling", calling, new TreeMap<>())),
                List.of()));
    server = start(serving);
  }

  @AfterEach
  void stopAll() throws Exception {
    if (channel != null) {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
  }

  @Test
  void enrolledPeersUseTls13AndTheServerIdentifiesTheCaller() throws Exception {
    check(new MeshTls(calling, roster), serving.nodeId());

    SSLSession seen = Objects.requireNonNull(session.get());
    assertThat(MeshTls.peer(seen)).isEqualTo(calling.nodeId());
    assertThat(MeshTls.peer(seen)).isEqualTo(calling.nodeId());
    assertThat(seen.getProtocol()).isEqualTo("TLSv1.3");
    assertThat(seen.getCipherSuite()).isEqualTo("TLS_AES_128_GCM_SHA256");
  }

  @Test
  void usesBoringSslWhereItLoads() {
    assertThat(OpenSsl.isAvailable()).as("%s", OpenSsl.unavailabilityCause()).isTrue();
  }

  /** Threat model: the holder of the mesh key cannot "open a connection as a node". */
  @Test
  void identifiesAnUnenrolledCallerByItsKey() throws Exception {
    check(new MeshTls(stranger, roster), serving.nodeId());

    assertThat(MeshTls.peer(Objects.requireNonNull(session.get()))).isEqualTo(stranger.nodeId());
  }

  /** Threat model: the holder of the mesh key cannot "open a connection as a node". */
  @Test
  void aPeerWithAnotherKeyThanExpectedIsRefusedWithAClearMessage() {
    assertThatThrownBy(() -> check(new MeshTls(calling, roster), stranger.nodeId()))
        .hasStackTraceContaining(
            "expected node "
                + stranger.nodeId().shortName()
                + " there, found "
                + serving.nodeId().shortName());
    assertThat(session.get()).isNull();
  }

  /**
   * Threat model: the holder of the CA key cannot "impersonate a node to other nodes" or "get a
   * right in the mesh by a certificate".
   */
  @Test
  void aCertificateOfTheMeshsAuthorityWithAMembersNameProvesOnlyItsOwnKey() throws Exception {
    X509Certificate issued =
        Pem.certificates(
                MeshAuthority.loadOrCreate(dir)
                    .certify(
                        stranger.publicKey(),
                        List.of(HostNames.stableName(calling.nodeId())),
                        Instant.now()))
            .get(0);
    assertThat(issued.getSubjectAlternativeNames().toString())
        .contains(HostNames.stableName(calling.nodeId()));

    check(
        GrpcSslContexts.forClient()
            .keyManager(stranger.privateKey(), issued)
            .trustManager(InsecureTrustManagerFactory.INSTANCE)
            .endpointIdentificationAlgorithm(null)
            .build());

    NodeId caller = MeshTls.peer(Objects.requireNonNull(session.get()));
    assertThat(caller).isEqualTo(stranger.nodeId());
    assertThat(roster.isNode(caller)).isFalse();
  }

  @Test
  void aServerThatIsNotEnrolledIsRefusedByItsCaller() throws Exception {
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server = start(stranger);

    assertThatThrownBy(() -> check(new MeshTls(calling, roster).clientOfAny()))
        .hasStackTraceContaining("is not enrolled in this mesh");
  }

  @Test
  void rejectsPlaintextConnections() {
    ManagedChannel plain =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    channel = plain;

    assertThatThrownBy(() -> call(plain)).isInstanceOf(StatusRuntimeException.class);
    assertThat(session.get()).isNull();
  }

  @Test
  void aRestrictedSslContextAcceptsOnlyTheAllowedNodes() throws Exception {
    Predicate<NodeId> site = Set.of(serving.nodeId(), calling.nodeId())::contains;
    SSLContext here = new MeshTls(serving, roster).among(site);
    SSLContext other = new MeshTls(calling, roster).among(site);
    SSLContext elsewhere = new MeshTls(stranger, roster).among(node -> true);

    assertThat(isGreeted(other, here)).isTrue();
    assertThat(isGreeted(elsewhere, here)).isFalse();
    assertThat(isGreeted(here, elsewhere)).isFalse();
  }

  /** Returns whether a client of that server reads what the server sends. */
  private static boolean isGreeted(SSLContext client, SSLContext server) throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (SSLServerSocket port =
        (SSLServerSocket) server.getServerSocketFactory().createServerSocket(0, 1, loopback)) {
      port.setNeedClientAuth(true);
      Thread greeter = new Thread(() -> greet(port));
      greeter.start();
      try (Socket socket = client.getSocketFactory().createSocket(loopback, port.getLocalPort())) {
        return socket.getInputStream().read() == 1;
      } catch (IOException e) {
        return false;
      } finally {
        greeter.join();
      }
    }
  }

  private static void greet(SSLServerSocket port) {
    try (Socket accepted = port.accept()) {
      accepted.getOutputStream().write(1);
    } catch (IOException e) {
      // The client reads nothing.
    }
  }

  private Server start(Identity identity) throws Exception {
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .sslContext(new MeshTls(identity, roster).server())
        .addService(new HealthStatusManager().getHealthService())
        .intercept(new SessionCapture())
        .build()
        .start();
  }

  private void check(MeshTls tls, NodeId expected) throws Exception {
    check(tls.client(expected));
  }

  private void check(SslContext tls) {
    ManagedChannel opened =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).sslContext(tls).build();
    channel = opened;
    call(opened);
  }

  private static void call(ManagedChannel channel) {
    var _ =
        HealthGrpc.newBlockingStub(channel)
            .withDeadlineAfter(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)
            .check(HealthCheckRequest.getDefaultInstance());
  }

  /** Keeps the TLS session of the last call that reached the server. */
  private final class SessionCapture implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      SSLSession current = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      try {
        MeshTls.peer(current);
      } catch (SSLPeerUnverifiedException e) {
        throw new IllegalStateException(e);
      }
      session.set(current);
      return next.startCall(call, headers);
    }
  }
}
