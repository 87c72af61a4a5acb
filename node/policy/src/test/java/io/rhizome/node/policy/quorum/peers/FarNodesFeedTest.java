// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import static io.rhizome.node.policy.origins.SignedFleet.keyOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.enrollment.FleetExcerpts;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.enrollment.PolicyExcerpt;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.origins.SignedFleet;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.node.policy.sites.SiteSpecs;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The follower on ship-1 of a protected mesh, and its voter. */
@Tag("slow")
final class FarNodesFeedTest {
  private static final ResourceKey KEY = new ResourceKey("ApiKey", "k");

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName("far-nodes").directExecutor().build();
  private Path dir;
  private SignedFleet fleet;
  private SignedMesh mesh;
  private NodeId ship;
  private volatile List<NodeId> voters;
  private ImageFile copy;
  private Server server;
  private FollowerPolicyStore leaf;
  private PolicyEnrolledMembers enrolled;

  @BeforeEach
  void follow(@TempDir Path temporary) throws IOException {
    dir = temporary;
    fleet = new SignedFleet(dir);
    mesh = fleet.mesh;
    ship = fleet.ship(1).nodeId();
    voters = List.of(mesh.first.nodeId());
    StateDirectory files = StateDirectory.open(dir.resolve("policy"));
    copy = PolicyCopyFile.copyIn(files);
    Epochs epochs = new Epochs(mesh.id, epoch -> true, PolicyCopyFile.epochIn(files));
    FeedHeartbeat rare = new FeedHeartbeat(3_600, Duration.ofHours(1));
    server =
        InProcessServerBuilder.forName("far-nodes")
            .directExecutor()
            .intercept(new CalledByShip())
            .addService(
                new PolicyFeedService(
                    mesh.first.nodeId(),
                    mesh.store,
                    new VotingEpoch(epochs, () -> ""),
                    any -> rare,
                    any -> SiteSpecs.of(mesh.store.snapshot()).takesExcerpt("ship-1"),
                    fleet.excerpts(() -> voters)::of,
                    thread))
            .build()
            .start();
    leaf =
        new FollowerPolicyStore(
            new GrpcPolicySource(
                id -> channel,
                id -> LinkProfile.UNKNOWN,
                id -> true,
                epochs,
                fleet.verifierOf(fleet.ship(1)),
                Runnable::run),
            copy,
            thread,
            System::nanoTime,
            new Random(2));
    enrolled = new PolicyEnrolledMembers(Enrollments.NONE);
    enrolled.watchPolicy(leaf);
    leaf.onVoters(voters);
    await().until(() -> saved().lacksFarNodes() && enrolled.isNode(ship));
  }

  private final class CalledByShip implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return Contexts.interceptCall(
          Context.current().withValue(CallingPeer.KEY, ship), call, headers, next);
    }
  }

  @AfterEach
  void stop() throws InterruptedException {
    channel.shutdownNow();
    server.shutdownNow();
    thread.shutdownNow();
    assertThat(thread.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
  }

  private PolicySnapshot saved() throws IOException {
    return FollowerPolicyStore.savedImage(copy).snapshot();
  }

  @Test
  void getsWhatConcernsItAcrossBlankVersionsAndReadsItBackFromDisk() throws IOException {
    Identity far = fleet.join("far", "ship-9");
    Identity mate = fleet.join("mate", "ship-1");
    Identity core = fleet.join("core", "hq");
    mesh.revoke(mesh.operator, EnrollmentKind.NODE, fleet.ship(5));

    await().until(() -> saved().version() == mesh.store.snapshot().version());

    assertThat(saved().list("Node"))
        .containsKeys(keyOf(mate), keyOf(core))
        .doesNotContainKey(keyOf(far));
    assertThat(saved().list("Revoked")).hasSize(1);
    await().until(() -> leaf.snapshot().equals(saved()));
  }

  @Test
  void savesAllEnrollmentsOfABundleWhileItHasNoVoter() throws IOException {
    server.shutdownNow();
    mesh.commit(mesh.succession(fleet.ship(2), mesh.identity("successor")));
    PolicyImage delivered = new PolicyExcerpt(ship).of(mesh.put(KEY, "{}"));

    leaf.adopt(delivered).toCompletableFuture().join();

    assertThat(saved()).isEqualTo(delivered.snapshot());
    assertThat(enrolled.current().nodes()).hasSize(8);
  }

  @Test
  void keepsOnlyItsExcerptOfABundleAndSavesWhatItShows() throws IOException {
    server.shutdownNow();
    fleet.join("far", "ship-9");
    PolicyImage whole = mesh.put(KEY, "{}");
    voters = List.of(fleet.ship(2).nodeId());

    leaf.adopt(fleet.excerpts(() -> voters).cutLike(leaf.snapshot(), whole, ship))
        .toCompletableFuture()
        .join();

    assertThat(saved()).isEqualTo(leaf.snapshot());
    assertThat(saved().resources()).containsKeys(KEY, keyOf(fleet.ship(2)));
    assertThat(saved().list("Node")).hasSize(5);
    assertThat(fleet.excerpts(List::of).cutLike(saved(), whole, ship).snapshot().resources())
        .containsKey(keyOf(fleet.ship(2)));
  }

  @Test
  void takesTheExcerptOfItsSiteFromABundleWithoutTheCertificateOfItsMate() throws IOException {
    server.shutdownNow();
    NodeId mate = fleet.join("mate", "ship-1").nodeId();
    fleet.join("far", "ship-9");
    mesh.put(NodeCertificate.key(mate), "{}");
    PolicyImage whole = mesh.put(NodeCertificate.key(ship), "{}");
    FleetExcerpts excerpts = fleet.excerpts(() -> voters);
    PolicyImage ofSite =
        PolicyCodec.image(
            PolicyCodec.encode(excerpts.cutForSite(whole, List.of(mate, ship)).orElseThrow()));

    leaf.adopt(excerpts.cutLike(leaf.snapshot(), ofSite, ship)).toCompletableFuture().join();

    assertThat(ofSite.snapshot().list(NodeCertificate.KIND)).hasSize(2);
    assertThat(saved()).isEqualTo(excerpts.of(whole).orElseThrow().excerptFor(ship).snapshot());
    assertThat(excerpts.cutForSite(whole, List.of(fleet.office.nodeId()))).isEmpty();
  }

  @Test
  void seesItsOwnBlankWriteAtOnce() {
    long version = leaf.propose(fleet.signJoin("far", "ship-9")).toCompletableFuture().join();

    await().until(() -> leaf.snapshot().version() == version);
  }

  @Test
  void getsTheEnrollmentsOfASiteWhileThatHasAVoter() throws IOException {
    NodeId voter = fleet.ship(2).nodeId();

    voters = List.of(mesh.first.nodeId(), voter);

    await()
        .until(
            () -> enrolled.isNode(voter) && saved().list("Node").containsKey(keyOf(fleet.ship(2))));

    voters = List.of(mesh.first.nodeId());
    mesh.put(KEY, "{}");

    await()
        .until(() ->
            !enrolled.isNode(voter) && !saved().list("Node").containsKey(keyOf(fleet.ship(2))));
    assertThat(saved().resources()).containsKey(KEY);
  }

  @Test
  void getsAllEnrollmentsWhileItIsNoLeaf() {
    String ships = mesh.resource(SignedFleet.SHIPS).body();
    mesh.commit(mesh.succession(fleet.ship(2), mesh.identity("successor")));
    await().until(() -> enrolled.current().revoked(fleet.ship(2).nodeId()).isPresent());

    mesh.delete(SignedFleet.SHIPS);

    await().until(() -> !saved().isExcerpt() && enrolled.current().nodes().size() == 8);

    mesh.put(SignedFleet.SHIPS, ships);

    await().until(() -> saved().lacksFarNodes() && enrolled.current().nodes().size() == 4);
  }

  /** Returns a cursor that has sent its first digest. */
  private FollowerCursor cursorAt(PolicySnapshot held) {
    FollowerCursor cursor =
        new FollowerCursor(
            ship,
            FollowPolicyRequest.newBuilder()
                .setAfter(held.version())
                .setTakesExcerpt(true)
                .setHasExcerpt(true)
                .setLacksFarNodes(true)
                .setMarksHash(held.hashMarks())
                .build(),
            () -> true,
            fleet.excerpts(() -> voters)::of);
    assertThat(cursor.next(mesh.store.image(), 0).orElseThrow().getDigest()).isNotEmpty();
    return cursor;
  }

  @Test
  void isSentOneRecordAfterAHeartbeatForManyChangesOfFarNodes() {
    PolicySnapshot held = leaf.snapshot();
    FollowerCursor cursor = cursorAt(held);

    for (int number = 2; number <= 5; number++) {
      Identity far = fleet.ship(number);
      mesh.put(keyOf(far), SignedFleet.bodyOf("renamed-" + number, far, "ship-" + number));
      assertThat(cursor.next(mesh.store.image(), held.version())).isEmpty();
    }

    long newest = mesh.store.snapshot().version();
    assertThat(cursor.next(mesh.store.image(), newest).orElseThrow().getRecord().toStringUtf8())
        .contains(fleet.ship(2).nodeId().shortName(), fleet.ship(5).nodeId().shortName())
        .doesNotContain("renamed");
    assertThat(cursor.next(mesh.store.image(), newest)).isEmpty();
  }

  @Test
  void isSentNothingForAJoinElsewhereAndOneSmallRecordAfterAHeartbeat() {
    PolicySnapshot held = leaf.snapshot();
    FollowerCursor cursor = cursorAt(held);

    for (int number = 6; number < 9; number++) {
      fleet.join("ship-" + number, "ship-" + number);
      assertThat(cursor.lacksOnlyBlanks(mesh.store.image())).isTrue();
      assertThat(cursor.next(mesh.store.image(), held.version())).isEmpty();
    }

    long newest = mesh.store.snapshot().version();
    assertThat(cursor.next(mesh.store.image(), newest).orElseThrow().getSerializedSize())
        .isLessThan(50);
    assertThat(cursor.sent()).isEqualTo(newest);
  }

  /** The documents state these sizes. */
  @Test
  void storesNoMoreAtFiveThousandEnrollmentsThanAtFifty() throws IOException, PolicyException {
    PolicyImage large = grownTo(5_000);

    long atFifty = storedBytes(grownTo(50));
    long atFiveThousand = storedBytes(large);

    assertThat(PolicyCodec.encode(new PolicyExcerpt(ship).of(large)).length)
        .isGreaterThan(4_500_000);
    assertThat(atFiveThousand).isLessThanOrEqualTo(atFifty);
    assertThat(atFifty).isLessThan(18_500);
  }

  @Test
  void neitherItsCopyNorItsBundleGrowsWithTheEnrollmentsThatAnOperatorHasChanged()
      throws IOException, PolicyException {
    PolicyImage large = withLimitedRights(grownTo(5_000));

    assertThat(storedBytes(large)).isLessThan(20_000);
    assertThat(
            PolicyCodec.encode(
                    fleet.excerpts(() -> voters).cutForSite(large, List.of(ship)).orElseThrow())
                .length)
        .isLessThan(10_000);
  }

  /** Takes the vote from the copied joins, in the proposals that {@code node rights} makes. */
  private PolicyImage withLimitedRights(PolicyImage whole) {
    Roster.Entry entry =
        EntryBody.parse(keyOf(fleet.ship(5)), mesh.resource(keyOf(fleet.ship(5))).body());
    String limited = EntryBody.of(entry.withRights(NodeRights.ALL.withVote(NodeRights.Vote.NO)));
    List<Change> changes =
        whole.snapshot().list("Node").values().stream()
            .filter(node -> node.version() > mesh.store.snapshot().version())
            .map(node ->
                Change.put(
                    node.key(),
                    limited.replace("ship-5", SitePatterns.siteIn(node.body())),
                    node.version()))
            .toList();
    PolicyMachine machine = new PolicyMachine(whole);
    for (List<Change> part : ExcerptIndex.splitEnrollments(changes)) {
      Proposal proposal = mesh.sign(mesh.operator, Proof.By.OPERATOR, part);
      machine.replay(
          new PolicyRecord(
              machine.version() + 1,
              proposal.id(),
              proposal.proof().author(),
              0,
              part,
              new Origin(proposal, null)));
    }
    return machine.image();
  }

  /**
   * Copies one real join. The copies' signatures are invalid, which shows that a leaf checks none.
   */
  private PolicyImage grownTo(int enrollments) {
    PolicyMachine machine = new PolicyMachine(mesh.store.image());
    Origin join = Objects.requireNonNull(mesh.store.image().origins().get(keyOf(fleet.ship(5))));
    String body = mesh.resource(keyOf(fleet.ship(5))).body();
    for (int number = machine.snapshot().list("Node").size(); number < enrollments; number++) {
      NodeId node = NodeId.of(ByteBuffer.allocate(NodeId.BYTES).putInt(number).array());
      List<Change> changes =
          List.of(
              Change.put(
                  EnrollmentKind.NODE.key(node),
                  body.replace("ship-5", "ship-" + (10 + number * 2 / 5)),
                  Change.ABSENT),
              join.proposal().changes().get(1));
      Proposal proposal =
          new Proposal(
              new ProposalId(1, number),
              mesh.id,
              machine.version(),
              changes,
              join.proposal().proof());
      machine.replay(
          new PolicyRecord(
              machine.version() + 1,
              proposal.id(),
              proposal.proof().author(),
              0,
              changes,
              new Origin(proposal, join.grant())));
    }
    return machine.image();
  }

  /** Counts all files of a leaf's policy directory. */
  private long storedBytes(PolicyImage whole) throws IOException, PolicyException {
    PolicyImage excerpt =
        PolicyCodec.image(PolicyCodec.encode(fleet.index(whole).excerptFor(ship)));
    fleet.verifierOf(fleet.ship(1)).checkReceived(PolicyImage.EMPTY, excerpt);
    Path path = dir.resolve("at-" + whole.snapshot().version());
    StateDirectory files = StateDirectory.open(path);
    FollowerPolicyStore.saveCopy(PolicyCopyFile.copyIn(files), voters, excerpt);
    new EnrollmentFile(files).save(Enrollments.of(excerpt.snapshot()));
    try (Stream<Path> all = Files.walk(path)) {
      return all.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }
}
