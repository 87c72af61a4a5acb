// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.CliRun;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.ProofFormat;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.quorum.PolicyRecoveryPort;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ChallengeResponse;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 1 is stopped and gets a new key. Node 2 is the voter and applies the real enrollment rules.
 */
class ReplaceKeyCommandTest {
  @TempDir Path dir;
  private Path node;
  private Identity old;
  private PolicyStore policy;
  private Server server;
  private boolean losesTheAnswer;
  private final List<String> proven = new CopyOnWriteArrayList<>();

  private static final class Challenges extends AdminServiceGrpc.AdminServiceImplBase {
    @Override
    public void challenge(ChallengeRequest request, StreamObserver<ChallengeResponse> out) {
      ByteString zeros = ByteString.copyFrom(new byte[NodeId.BYTES]);
      out.onNext(ChallengeResponse.newBuilder().setNonce(zeros).setNodeId(zeros).build());
      out.onCompleted();
    }
  }

  /** Notes the methods that are called with an operator's proof. */
  private final class ProofRecorder implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      if (headers.containsKey(ProofFormat.SIGNATURE)) {
        proven.add(call.getMethodDescriptor().getBareMethodName());
      }
      return next.startCall(call, headers);
    }
  }

  @BeforeEach
  void foundAMesh() throws Exception {
    node = dir.resolve("node-1");
    old = Identity.loadOrCreate(node.resolve("identity/node.key"));
    Identity voter = Identity.loadOrCreate(dir.resolve("voter.key"));
    Identity operator = Identity.loadOrCreate(dir.resolve("operator.key"));
    MeshKey.create(dir.resolve("mesh.key"));
    Founding founding =
        Founding.of(
            new Roster(
                List.of(
                    Roster.Entry.of("node-1", old, new TreeMap<>()),
                    Roster.Entry.of("node-2", voter, new TreeMap<>())),
                List.of(Roster.Entry.of("operator", operator, new TreeMap<>()))),
            MeshKey.load(dir.resolve("mesh.key")));
    policy =
        new InMemoryPolicyStore(
            voter.nodeId(),
            new MeshRules(founding.mesh(), founding, change -> {}, () -> 0),
            () -> 0);
    policy.propose(founding.proposal(old, 0, new Random(1))).toCompletableFuture().join();
    new EnrollmentFile(StateDirectory.open(node.resolve("policy"))).save(enrollments());
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new PolicyService(
                    founding.mesh(),
                    any -> false,
                    unreliable(policy),
                    new PolicyRecoveryPort(
                        Optional::empty, (order, force, newerFrom) -> new CompletableFuture<>()),
                    () -> false,
                    () -> RevocationSet.EMPTY,
                    CompletableFuture::completedFuture,
                    (proposal, replace) -> CompletableFuture.completedFuture(null),
                    proposal -> CompletableFuture.completedFuture(List.of())))
            .addService(new Challenges())
            .intercept(new ProofRecorder())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private PolicyStore unreliable(PolicyStore store) {
    return (PolicyStore)
        Proxy.newProxyInstance(
            PolicyStore.class.getClassLoader(),
            new Class<?>[] {PolicyStore.class},
            (proxy, method, arguments) -> {
              Object answer = method.invoke(store, arguments);
              return method.getName().equals("propose") && losesTheAnswer
                  ? lost((CompletionStage<?>) answer)
                  : answer;
            });
  }

  private static CompletionStage<?> lost(CompletionStage<?> answer) {
    return answer.thenCompose(any ->
        CompletableFuture.failedFuture(
            new PolicyException(PolicyException.Code.UNKNOWN, "the answer is lost")));
  }

  private Enrollments enrollments() {
    return Enrollments.of(policy.snapshot());
  }

  private CliRun replace() {
    return CliRun.of(
        "node", "replace-key", node.toString(), "--node", "127.0.0.1:" + server.getPort());
  }

  private void hasItsNewKey() throws Exception {
    Identity now = Identity.load(node.resolve("identity/node.key"));
    assertThat(now.nodeId()).isNotEqualTo(old.nodeId());
    assertThat(enrollments().name(now.nodeId())).contains("node-1");
    assertThat(enrollments().isNode(old.nodeId())).isFalse();
    assertThat(
            new EnrollmentFile(StateDirectory.open(node.resolve("policy")))
                .load()
                .orElseThrow()
                .isNode(now.nodeId()))
        .isTrue();
    assertThat(node.resolve("identity/node.key.next")).doesNotExist();
  }

  /** Off loopback, a node shows its status to nobody without a key. */
  @Test
  void readsTheStatusWithTheOperatorKey() throws Exception {
    CliRun run =
        CliRun.of(
            "node",
            "replace-key",
            node.toString(),
            "--node",
            "127.0.0.1:" + server.getPort(),
            "--operator-key",
            dir.resolve("operator.key").toString());

    assertThat(run.err()).isEmpty();
    assertThat(proven).contains("PolicyStatus");
    hasItsNewKey();
  }

  @Test
  void canBeRerunAfterALostResponse() throws Exception {
    losesTheAnswer = true;
    assertThat(replace().err()).contains("the answer is lost");
    assertThat(Identity.load(node.resolve("identity/node.key")).nodeId()).isEqualTo(old.nodeId());
    assertThat(enrollments().isNode(old.nodeId())).as("the mesh has taken it").isFalse();

    losesTheAnswer = false;
    CliRun again = replace();
    assertThat(again.err()).isEmpty();
    assertThat(again.out()).contains("replaces").contains("policy version 2");
    hasItsNewKey();
  }

  @Test
  void canBeRerunAfterACrashBeforeInstallingTheKey() throws Exception {
    Path key = node.resolve("identity/node.key");
    Path copy = Files.copy(key, dir.resolve("old.key"), StandardCopyOption.COPY_ATTRIBUTES);
    assertThat(replace().status()).isZero();
    Files.move(key, node.resolve("identity/node.key.next"));
    Files.move(copy, key);

    assertThat(replace().err()).isEmpty();
    hasItsNewKey();
  }
}
