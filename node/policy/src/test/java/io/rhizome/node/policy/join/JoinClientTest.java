// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.JoinChallengeRequest;
import io.rhizome.mesh.v1.JoinChallengeResponse;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.TokenKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class JoinClientTest {
  private final List<ByteString> received = new CopyOnWriteArrayList<>();

  /** Threat model: a seed cannot "learn the token's secret from a join". */
  @Test
  void sendsTheTokensIdButNotItsSecret() throws Exception {
    Identity seed = Identity.generate();
    byte[] secret = TokenKey.newSeed();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .sslContext(new MeshTls(seed, Enrollments.NONE).server())
            .addService(new RefusingSeed())
            .build()
            .start();
    JoinToken token =
        JoinToken.newBuilder()
            .setMesh("mesh")
            .setSecret(ByteString.copyFrom(secret))
            .addSeeds(
                JoinSeed.newBuilder()
                    .setNode(ByteString.copyFrom(seed.nodeId().bytes()))
                    .setAddress("127.0.0.1:" + server.getPort()))
            .build();
    NodeRuntime runtime = NodeRuntime.system();
    JoinClient client =
        new JoinClient(Identity.generate(), token, new Tunnels(Map.of(), runtime), runtime);

    try {
      assertThatThrownBy(() -> client.join("laptop", Map.of(), line -> {}))
          .isInstanceOf(JoinClient.RefusedException.class);
    } finally {
      server.shutdownNow();
    }

    assertThat(ByteString.copyFrom(received).toString(StandardCharsets.ISO_8859_1))
        .contains(new TokenKey(secret).id())
        .doesNotContain(
            new String(secret, StandardCharsets.ISO_8859_1), HexFormat.of().formatHex(secret));
  }

  /** Records every message, and refuses the join. */
  private final class RefusingSeed extends JoinServiceGrpc.JoinServiceImplBase {
    @Override
    public void challenge(JoinChallengeRequest request, StreamObserver<JoinChallengeResponse> out) {
      received.add(request.toByteString());
      out.onNext(JoinChallengeResponse.getDefaultInstance());
      out.onCompleted();
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinResponse> out) {
      received.add(request.toByteString());
      out.onError(Status.PERMISSION_DENIED.asRuntimeException());
    }
  }

  @Test
  void namesAFailureThatHasNoMessage() {
    Status failed = Status.UNAVAILABLE.withDescription("io exception");
    assertThat(
            JoinClient.reason(failed.withCause(new NoRouteToHostException()).asRuntimeException()))
        .contains("no route");
    assertThat(
            JoinClient.reason(failed.withCause(new ClosedChannelException()).asRuntimeException()))
        .contains("ClosedChannel");
  }
}
