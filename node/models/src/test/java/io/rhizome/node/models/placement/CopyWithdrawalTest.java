// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.mesh.v1.GetReportRequest;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc;
import io.rhizome.mesh.v1.PlacementReport;
import io.rhizome.mesh.v1.WithdrawCopiesRequest;
import io.rhizome.mesh.v1.WithdrawCopiesResponse;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Fakes;
import io.rhizome.node.models.Models;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator unloads and removes a pushed model while the node with its standby is away. */
class CopyWithdrawalTest {
  @TempDir Path dir;
  private final PlacedPair mesh = new PlacedPair();
  private final List<WithdrawCopiesRequest> told = new CopyOnWriteArrayList<>();
  private volatile Replica peerCopy = copy(Replica.State.EVICTED, false);
  private Server peer;
  private ManagedChannel channel;
  private Models models;
  private CopyMarks marks;
  private CopyWithdrawal withdrawal;

  @BeforeEach
  void unloadAndRemove() throws Exception {
    String name = InProcessServerBuilder.generateName();
    peer =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new Peer())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
    models = Fakes.pushed(dir.resolve("models"), "m");
    mesh.place("{\"model\":\"*\",\"mode\":\"protect\"}");
    marks = new CopyMarks(StateDirectory.open(dir), () -> 0);
    withdrawal =
        new CopyWithdrawal(
            models,
            mesh.rules,
            marks,
            new MissedWithdrawals(StateDirectory.open(dir), mesh::members),
            mesh::membership,
            new PlacementPeers(
                new PeerCalls(node -> ClientInterceptors.intercept(channel, new NoDeadline())),
                System::nanoTime),
            Runnable::run);

    mesh.peerStatus = Member.Status.DEAD;
    assertThat(withdrawal.unload("m", 0).get()).isEqualTo(1);
    assertThat(withdrawal.remove("m", 0).get()).isEqualTo(1);
    withdrawal.repeatMissed();
    assertThat(told).isEmpty();
    mesh.peerStatus = Member.Status.ALIVE;
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    peer.shutdownNow();
    models.close();
  }

  @Test
  void theReturnedNodeUnloadsItsStandbyAndThenDeletesIt() {
    withdrawal.repeatMissed();
    awaitRequest(false);

    peerCopy = copy(Replica.State.STORED, false);
    withdrawal.repeatMissed();
    awaitRequest(true);
  }

  @Test
  void aLeafFindsTheOtherLeavesBeforeItRemovesAModel() {
    CompletableFuture<Void> found = new CompletableFuture<>();
    CompletableFuture<Integer> removed = withdrawal.byHand(() -> found).remove().apply("m", 0L);
    assertThat(removed).isNotDone();
    found.complete(null);
    await().until(removed::isDone);
  }

  @Test
  void aPinnedCopyStays() {
    peerCopy = copy(Replica.State.READY, true);
    withdrawal.repeatMissed();
    assertThat(told).isEmpty();
  }

  @Test
  void onlyAPeerWithTheRightToTheModelWithdrawsIt() throws Exception {
    VersionKey key = new VersionKey("m", 2);
    marks.add(CopyMarks.Mark.DECLINED, List.of(key));
    WithdrawCopiesRequest request =
        WithdrawCopiesRequest.newBuilder().setModel("m").addVersions(2).build();

    for (String model : List.of("other", "m")) {
      withdrawal
          .onRequest(request, new NodeRights(NodeRights.Vote.NO, List.of(), List.of(model)))
          .get();

      assertThat(marks.has(CopyMarks.Mark.DECLINED, key)).isEqualTo(model.equals("other"));
    }
  }

  private void awaitRequest(boolean deleteFiles) {
    WithdrawCopiesRequest expected =
        WithdrawCopiesRequest.newBuilder()
            .setModel("m")
            .addVersions(1)
            .setDeleteFiles(deleteFiles)
            .build();
    await().until(() -> told.contains(expected));
  }

  private static Replica copy(Replica.State state, boolean pinned) {
    return Replica.idle(
        new VersionKey("m", 1), state, pinned, new ModelProfile("echo", 1, 1, false));
  }

  /** Keeps a slow machine from making the peer look lost. */
  private static final class NoDeadline implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return next.newCall(method, CallOptions.DEFAULT);
    }
  }

  private final class Peer extends PlacementPeerServiceGrpc.PlacementPeerServiceImplBase {
    @Override
    public void getReport(GetReportRequest request, StreamObserver<PlacementReport> observer) {
      observer.onNext(
          PlacementMessages.encode(
              NodeReport.of(NodeResources.NONE, false, List.of(peerCopy), Map.of())));
      observer.onCompleted();
    }

    @Override
    public void withdrawCopies(
        WithdrawCopiesRequest request, StreamObserver<WithdrawCopiesResponse> observer) {
      told.add(request);
      observer.onNext(WithdrawCopiesResponse.getDefaultInstance());
      observer.onCompleted();
    }
  }
}
