// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.rhizome.gossip.Bytes;
import io.rhizome.mesh.v1.CompareRevocationsRequest;
import io.rhizome.mesh.v1.CompareRevocationsResponse;
import io.rhizome.mesh.v1.SwapRevocationsRequest;
import io.rhizome.mesh.v1.SwapRevocationsResponse;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.revocations.RevokingNode;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RevocationExchangeTest {
  private SignedMesh mesh;
  private RevokingNode caller;
  private RevokingNode callee;
  private Epochs callerEpochs;
  private Epochs calleeEpochs;
  private int calls;
  private int bytes;

  @BeforeEach
  void found(@TempDir Path dir) throws IOException {
    mesh = new SignedMesh(dir, true);
    caller = new RevokingNode(mesh, dir.resolve("caller"));
    callee = new RevokingNode(mesh, dir.resolve("callee"));
    callerEpochs = epochsOf(caller, dir.resolve("caller"));
    calleeEpochs = epochsOf(callee, dir.resolve("callee"));
  }

  private Epochs epochsOf(RevokingNode node, Path dir) throws IOException {
    return new Epochs(
        mesh.id,
        epoch -> node.enrolled.isOperator(epoch.operator()),
        PolicyCopyFile.epochIn(StateDirectory.open(dir)));
  }

  /** Signs the deletion of 64 resources, which takes about 6 kB. */
  private Origin deletion(String kind, String prefix) {
    return new Origin(
        mesh.byOperator(
            IntStream.range(0, PolicyLimits.MAX_CHANGES)
                .mapToObj(i -> new ResourceKey(kind, prefix + "-".repeat(64) + i))
                .map(key -> Change.delete(key, Change.ANY))
                .toArray(Change[]::new)),
        null);
  }

  private void exchange(long buckets) {
    calls = 0;
    bytes = 0;
    RevocationService remote = new RevocationService(callee.revocations, calleeEpochs, peer -> {});
    RevocationExchange.Peer peer =
        new RevocationExchange.Peer() {
          @Override
          public CompletionStage<CompareRevocationsResponse> compare(
              CompareRevocationsRequest request) {
            return count(request, remote.answer(request));
          }

          @Override
          public CompletionStage<SwapRevocationsResponse> swap(SwapRevocationsRequest request) {
            return count(request, remote.answer(request));
          }
        };
    new RevocationExchange(
            new RevocationService(caller.revocations, callerEpochs, node -> {}), peer)
        .run(buckets)
        .toCompletableFuture()
        .join();
  }

  private <R extends Message> CompletionStage<R> count(Message request, R response) {
    calls++;
    bytes += request.getSerializedSize() + response.getSerializedSize();
    return CompletableFuture.completedFuture(response);
  }

  @Test
  void bothGetWhatTheyLackAndThenSendLittle() {
    caller.offer(
        IntStream.range(0, 15).mapToObj(i -> deletion("ApiKey", "a" + i)).toArray(Origin[]::new));
    callee.offer(
        IntStream.range(0, 15).mapToObj(i -> deletion("ApiKey", "b" + i)).toArray(Origin[]::new));

    exchange(RevocationIndex.ALL_BUCKETS);
    assertThat(caller.revocations.current().origins()).hasSize(30);
    assertThat(callee.revocations.current().origins()).hasSize(30);

    exchange(RevocationIndex.ALL_BUCKETS);
    assertThat(calls).isOne();
    assertThat(bytes).isLessThan(20);

    ResourceKey key = new ResourceKey("ApiKey", "one");
    callee.offer(new Origin(mesh.byOperator(Change.delete(key, Change.ANY)), null));
    exchange(RevocationIndex.ALL_BUCKETS);
    assertThat(caller.revocations.isDeleted(key)).isTrue();
    assertThat(bytes).isLessThan(1_500);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aNodeThatReturnsTakesTheEpochBeforeTheRevocationOfItsSigner(boolean returningCalls) {
    Identity heir = mesh.identity("heir");
    EpochStatement epoch =
        new EpochStatement(mesh.id, 1, mesh.first.nodeId(), mesh.operator.nodeId(), Bytes.EMPTY);
    (returningCalls ? calleeEpochs : callerEpochs).learnEpoch(epoch);
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "heir", heir)));
    mesh.revoke(heir, EnrollmentKind.OPERATOR, mesh.operator);
    (returningCalls ? callee : caller).catchUp();

    exchange(RevocationIndex.ALL_BUCKETS);

    assertThat((returningCalls ? callerEpochs : calleeEpochs).current()).contains(epoch);
    assertThat((returningCalls ? caller : callee).enrolled.isOperator(mesh.operator.nodeId()))
        .isFalse();
  }

  @Test
  void aLeafGetsNoDeletionsOfTokens() {
    callee.offer(deletion("Token", "t"), deletion("ApiKey", "k"));

    exchange(RevocationIndex.LEAF_BUCKETS);
    exchange(RevocationIndex.LEAF_BUCKETS);

    assertThat(caller.revocations.current().origins()).hasSize(1);
    assertThat(calls).isOne();
  }

  @Test
  void whatAPeerWouldRefuseIsNotSentAndBecomesAProblem() {
    Identity heir = mesh.identity("heir");
    ResourceKey key = new ResourceKey("ApiKey", "k-" + "-".repeat(64) + 0);
    mesh.put(key, "{}");
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "heir", heir)));
    caller.offer(deletion("ApiKey", "k-"));
    mesh.revoke(heir, EnrollmentKind.OPERATOR, mesh.operator);
    callee.catchUp();

    exchange(RevocationIndex.ALL_BUCKETS);
    exchange(RevocationIndex.ALL_BUCKETS);

    assertThat(caller.enrolled.isOperator(mesh.operator.nodeId())).isFalse();
    assertThat(callee.revocations.isDeleted(key)).isFalse();
    assertThat(bytes).isLessThan(2_000);

    PolicyGaps gaps = new PolicyGaps();
    gaps.onChange(0, caller.revocations.current(), mesh.store.image());
    gaps.onStatus(0, mesh.store.status());
    assertThat(gaps.problems(TimeUnit.SECONDS.toNanos(59), "n")).isEmpty();
    assertThat(gaps.problems(TimeUnit.SECONDS.toNanos(60), "n"))
        .extracting(Problem::summary)
        .containsExactly(
            "n obeys 1 revocation that the voters have not committed; a signer has been revoked since",
            "gone is revoked, but still knows the mesh key");
  }
}
