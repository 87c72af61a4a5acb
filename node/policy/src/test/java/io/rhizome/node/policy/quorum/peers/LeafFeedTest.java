// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower at a leaf, and its voter. */
final class LeafFeedTest {
  private static final NodeId VOTER = node(0);
  private static final NodeId LEAF = node(1);
  private static final ResourceKey TOKEN = new ResourceKey("Token", "t");
  private static final ResourceKey KEY = new ResourceKey("ApiKey", "k");

  private final Random random = new Random(1);
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final PolicyStore voter =
      new InMemoryPolicyStore(VOTER, (policy, proposal) -> {}, () -> 5);
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName("leaf-feed").directExecutor().build();
  private final Disk disk = new Disk();
  private volatile boolean atLeaf = true;
  private Server server;
  private FollowerPolicyStore leaf;

  private static NodeId node(int number) {
    return NodeId.of(ByteBuffer.allocate(NodeId.BYTES).putInt(number).array());
  }

  private static final class Disk implements ImageFile {
    private final ByteArrayOutputStream content = new ByteArrayOutputStream();
    private int saves;

    @Override
    public synchronized Optional<byte[]> load() {
      return saves == 0 ? Optional.empty() : Optional.of(content.toByteArray());
    }

    @Override
    public synchronized void save(byte[] encoded) {
      saves++;
      content.reset();
      content.writeBytes(encoded);
    }

    @Override
    public synchronized boolean append(byte[] more) {
      content.writeBytes(more);
      return true;
    }
  }

  private final class CalledByLeaf implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return Contexts.interceptCall(
          Context.current().withValue(CallingPeer.KEY, LEAF), call, headers, next);
    }
  }

  @BeforeEach
  void follow() throws IOException {
    Epochs epochs = new Epochs("mesh", epoch -> true, new Disk());
    server =
        InProcessServerBuilder.forName("leaf-feed")
            .directExecutor()
            .intercept(new CalledByLeaf())
            .addService(
                new PolicyFeedService(
                    VOTER,
                    voter,
                    new VotingEpoch(epochs, () -> ""),
                    any -> FeedHeartbeat.USUAL,
                    any -> atLeaf,
                    any -> Optional.empty(),
                    thread))
            .build()
            .start();
    write(put(TOKEN), put(KEY), put(NodeCertificate.key(LEAF)), put(NodeCertificate.key(VOTER)));
    leaf =
        new FollowerPolicyStore(
            new GrpcPolicySource(
                id -> channel,
                id -> LinkProfile.UNKNOWN,
                id -> true,
                epochs,
                PolicyVerifier.NONE,
                Runnable::run),
            disk,
            thread,
            System::nanoTime,
            new Random(2));
    leaf.onVoters(List.of(VOTER));
    await()
        .until(() ->
            FollowerPolicyStore.savedImage(disk).snapshot().version() == 1
                && leaf.snapshot().version() == 1);
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    thread.shutdownNow();
  }

  private static Change put(ResourceKey key) {
    return Change.put(key, "{}", Change.ANY);
  }

  private void write(Change... changes) {
    voter
        .propose(
            new Proposal(
                ProposalId.random(random),
                "mesh",
                voter.snapshot().version(),
                List.of(changes),
                new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY)))
        .toCompletableFuture()
        .join();
  }

  @Test
  void getsOnlyItsOwnCertificateAndAppendsADeletionBeforeItShowsIt() throws IOException {
    int saves = disk.saves;
    write(put(NodeCertificate.key(node(2))), put(TOKEN));
    write(Change.delete(KEY, Change.ANY));
    await().until(() -> leaf.snapshot().version() == 3);

    assertThat(leaf.snapshot().resources())
        .containsOnlyKeys(NodeCertificate.key(LEAF), PolicySnapshot.EXCERPT);
    assertThat(FollowerPolicyStore.savedImage(disk)).isEqualTo(leaf.image());
    assertThat(disk.saves).isEqualTo(saves);
  }

  @Test
  void savesItsExcerptWithACountOfVotersThatEarlierReleasesRefuse() {
    assertThat(ByteBuffer.wrap(disk.load().orElseThrow()).getInt()).isNegative();
  }

  @Test
  void fetchesTheWholeForAReaderAndKeepsItsExcerpt() {
    assertThat(leaf.whole().toCompletableFuture().join()).isEqualTo(voter.image());
    write(Change.delete(TOKEN, Change.ANY));
    await().until(() -> leaf.snapshot().version() == 2);
    assertThat(leaf.whole().toCompletableFuture().join()).isEqualTo(voter.image());
    assertThat(leaf.snapshot().isExcerpt()).isTrue();
  }

  @Test
  void asksItsVoterForATokenEachTime() {
    assertThat(withToken().resources())
        .containsKey(TOKEN)
        .doesNotContainKey(NodeCertificate.key(VOTER));
    write(Change.delete(TOKEN, Change.ANY));
    assertThat(withToken().resources()).doesNotContainKey(TOKEN);
    server.shutdownNow();
    assertThatThrownBy(this::withToken).hasMessageContaining("no voter answers");
  }

  private PolicySnapshot withToken() {
    return leaf.snapshotWith(TOKEN).toCompletableFuture().join();
  }

  @Test
  void changesItsFormWithoutANewVersion() {
    atLeaf = false;
    await().until(() -> FollowerPolicyStore.savedImage(disk).equals(voter.image()));
    assertThat(leaf.image()).isEqualTo(voter.image());
    atLeaf = true;
    await().until(() -> FollowerPolicyStore.savedImage(disk).snapshot().isExcerpt());
  }

  /** The documents state these sizes. */
  @Test
  void holdsOnlyTheEnrollmentOfEachOfFiveThousandNodes() {
    PolicyMachine fleet = new PolicyMachine(PolicyImage.EMPTY);
    for (int number = 2; number < 5_002; number++) {
      String entry =
          """
          {"key":"%s","labels":{"region":"sea","site":"ship-%04d"},"name":"node-%04d"}\
          """
              .formatted("k".repeat(124), number * 2 / 5, number);
      commit(
          fleet,
          "token:" + "t".repeat(20),
          Change.put(EnrollmentKind.NODE.key(node(number)), entry, Change.ABSENT),
          put(TOKEN));
    }
    PolicyImage excerpt = new PolicyExcerpt(LEAF).of(fleet.image());
    assertThat(PolicyCodec.encode(excerpt).length).isBetween(1_850_000, 1_950_000);
    assertThat(PolicyCodec.encode(excerpt.records().get(0)).length).isLessThan(400);
  }

  private void commit(PolicyMachine fleet, String author, Change... changes) {
    fleet.replay(
        new PolicyRecord(
            fleet.version() + 1, ProposalId.random(random), author, 0, List.of(changes)));
  }
}
