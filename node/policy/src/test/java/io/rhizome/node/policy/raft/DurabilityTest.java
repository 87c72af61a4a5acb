// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.atomix.cluster.MemberId;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.operation.PrimitiveOperation;
import io.atomix.primitive.service.impl.DefaultBackupInput;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.CommandRequest;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.buffer.HeapBuffer;
import io.atomix.utils.serializer.Serializer;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.raft.disk.VoteFile;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import io.rhizome.node.policy.raft.guards.DurableAppendGuard;
import io.rhizome.node.policy.raft.guards.LogTruncationGuard;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.StaleCommitGuard;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the order of disk forces, and the failures that stop a voter. */
@Tag("slow")
class DurabilityTest {
  private static final MemberId OTHER = MemberId.from("other");

  private final VoterFailure failure = new VoterFailure();
  private final CountedForce force = new CountedForce(failure);
  private final RecordedProtocol wire = new RecordedProtocol();

  private static AppendRequest append(long previous, long previousTerm, int entries, long commit) {
    List<RaftLogEntry> made = new ArrayList<>();
    for (int i = 0; i < entries; i++) {
      made.add(new InitializeEntry(3, 1));
    }
    return AppendRequest.builder()
        .withTerm(3)
        .withLeader(OTHER)
        .withPrevLogIndex(previous)
        .withPrevLogTerm(previousTerm)
        .withEntries(made)
        .withCommitIndex(commit)
        .build();
  }

  private static byte[] proposal() {
    return PolicyCodec.encode(
        new Proposal(
            new ProposalId(1, 2),
            "mesh",
            0,
            List.of(Change.put(new ResourceKey("Model", "a"), "{}", Change.ANY)),
            new Proof(Proof.By.OPERATOR, "x", Bytes.of(new byte[0]), Bytes.of(new byte[0]))));
  }

  @Test
  void aLeaderCountsNoAcknowledgementBeforeItsOwnFsync() {
    Deque<Runnable> later = new ArrayDeque<>();
    RaftServerProtocol guard = wire.with(new DurableAppendGuard(force, later::add));

    CompletableFuture<AppendResponse> first = guard.append(OTHER, append(4, 2, 1, 4));
    CompletableFuture<AppendResponse> second =
        guard.append(MemberId.from("third"), append(4, 2, 1, 4));
    assertThat(wire.appended).as("both are under way").hasSize(2);
    assertThat(first).isNotDone();
    assertThat(second).isNotDone();
    later.forEach(Runnable::run);

    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
    assertThat(force.forced).as("once for both followers").isEqualTo(1);
    assertThat(guard.append(OTHER, append(5, 3, 0, 5))).as("a heartbeat").isCompleted();
  }

  @Test
  void entriesReplacedBeforeTheirFsyncDoNotCountAsDurable() {
    Deque<Runnable> later = new ArrayDeque<>();
    RaftServerProtocol guard = wire.with(new DurableAppendGuard(force, later::add));
    guard.registerAppendHandler(
        request -> CompletableFuture.completedFuture(RecordedProtocol.success(request)));

    CompletableFuture<AppendResponse> stale = guard.append(OTHER, append(4, 2, 2, 4));
    wire.receive(append(4, 3, 1, 4)).join();
    assertThat(force.forced).as("what a new leader put there").isEqualTo(1);
    later.remove().run();
    assertThat(stale).isCompleted();
    int before = force.forced;
    CompletableFuture<AppendResponse> fresh = guard.append(OTHER, append(5, 3, 1, 5));
    later.remove().run();

    assertThat(fresh).isCompleted();
    assertThat(force.forced).as("the entry in a replaced one's place").isEqualTo(before + 1);
  }

  @Test
  void aLeaderThatCannotFsyncCountsNoAcknowledgement() {
    RaftServerProtocol guard = wire.with(new DurableAppendGuard(force, Runnable::run));
    force.broken = true;

    assertThatThrownBy(() -> guard.append(OTHER, append(4, 2, 1, 4)).join())
        .hasMessageContaining("read-only file system");

    assertThat(failure.cause()).hasMessageContaining("cannot force the log");
  }

  @Test
  void aFollowerFsyncsEntriesBeforeItAcknowledgesThem() {
    RaftServerProtocol guard = wire.with(new DurableAppendGuard(force, Runnable::run));
    CompletableFuture<AppendResponse> written = new CompletableFuture<>();
    guard.registerAppendHandler(request -> written);

    CompletableFuture<AppendResponse> acknowledged = wire.receive(append(4, 2, 1, 4));
    assertThat(force.forced).isZero();
    written.complete(RecordedProtocol.success(append(4, 2, 1, 4)));

    assertThat(acknowledged.join().succeeded()).isTrue();
    assertThat(force.forced).isEqualTo(1);
  }

  @Test
  void aFollowerFsyncsEntriesThatReplaceDurableOnes() {
    RaftServerProtocol guard = wire.with(new DurableAppendGuard(force, Runnable::run));
    guard.registerAppendHandler(
        request -> CompletableFuture.completedFuture(RecordedProtocol.success(request)));

    wire.receive(append(4, 2, 3, 4)).join();
    wire.receive(append(4, 2, 1, 4)).join();

    assertThat(force.forced).isEqualTo(2);
  }

  @Test
  void aLoneVoterExposesOnlyDurableEntries() {
    PolicyReplica replica =
        new PolicyReplica(
            new PolicyFeed(PolicyImage.EMPTY),
            PolicyVerifier.NONE,
            force,
            failure,
            () -> 0,
            () -> 0);
    force.broken = true;

    assertThatThrownBy(() -> replica.apply(7, PolicyReplica.PROPOSE, proposal(), 1))
        .hasMessageContaining("read-only file system");
    assertThat(replica.feed().image().snapshot().version()).isZero();

    PolicyReplica sound =
        new PolicyReplica(
            new PolicyFeed(PolicyImage.EMPTY),
            PolicyVerifier.NONE,
            new CountedForce(),
            new VoterFailure(),
            () -> 0,
            () -> 0);
    sound.apply(7, PolicyReplica.PROPOSE, proposal(), 1);
    assertThat(sound.feed().image().snapshot().version()).isEqualTo(1);
  }

  @Test
  void anUncomparedEmptyAppendCommitsNothing() {
    RaftServerProtocol guard = wire.with(new StaleCommitGuard());
    List<AppendRequest> reached = new ArrayList<>();
    guard.registerAppendHandler(request -> {
      reached.add(request);
      return CompletableFuture.completedFuture(RecordedProtocol.success(request));
    });

    wire.receive(append(40, 0, 0, 44)).join();
    wire.receive(append(40, 2, 0, 40)).join();

    assertThat(reached).extracting(AppendRequest::commitIndex).containsExactly(0L, 40L);
    assertThat(reached).extracting(AppendRequest::prevLogIndex).containsExactly(40L, 40L);
  }

  @Test
  void aDuplicateAppendDoesNotTruncateTheLog() {
    RaftServerProtocol guard = wire.with(new LogTruncationGuard());
    List<AppendRequest> reached = new ArrayList<>();
    guard.registerAppendHandler(request -> {
      reached.add(request);
      return CompletableFuture.completedFuture(RecordedProtocol.success(request));
    });
    wire.receive(append(0, 0, 2, 0)).join();
    wire.receive(append(2, 3, 8, 2)).join();

    AppendResponse again = wire.receive(append(0, 0, 2, 0)).join();

    assertThat(again.succeeded()).isTrue();
    assertThat(again.lastLogIndex()).isEqualTo(10);
    assertThat(reached).hasSize(2);
  }

  @Test
  void aSnapshotThatCannotBeReadStopsTheVoter() {
    PolicyReplica replica =
        new PolicyReplica(
            new PolicyFeed(PolicyImage.EMPTY),
            PolicyVerifier.NONE,
            force,
            failure,
            () -> 5,
            () -> 5);
    HeapBuffer damaged = HeapBuffer.allocate(64);
    damaged.writeInt(3).write(new byte[] {9, 9, 9}).flip();

    assertThatThrownBy(() ->
            replica.restore(new DefaultBackupInput(damaged, Serializer.using(replica.namespace()))))
        .isInstanceOf(IllegalArgumentException.class);

    assertThat(failure.cause()).hasMessageContaining("snapshot of policy cannot be installed");
    assertThatThrownBy(() -> replica.apply(6, PolicyReplica.PROPOSE, proposal(), 1))
        .hasMessageContaining("stopped");
  }

  @Test
  void anEntryAfterASnapshotThatWasNeverInstalledStopsTheVoter() {
    PolicyReplica replica =
        new PolicyReplica(
            new PolicyFeed(PolicyImage.EMPTY),
            PolicyVerifier.NONE,
            force,
            failure,
            () -> 5,
            () -> 5);

    assertThatThrownBy(() -> replica.apply(6, PolicyReplica.PROPOSE, proposal(), 1))
        .hasMessageContaining("snapshot 5 could not be installed");

    assertThat(failure.cause()).isNotNull();
    assertThat(replica.feed().image().snapshot().version()).isZero();
  }

  @Test
  void aVoteIsRememberedOverARestart(@TempDir Path directory) throws Exception {
    NodeId first = Voters.node(1);
    NodeId second = Voters.node(2);
    assertThat(new VoteFile(directory.resolve("votes"), failure).claim(4, first)).isTrue();

    VoteFile again = new VoteFile(directory.resolve("votes"), failure);

    assertThat(again.claim(4, second)).isFalse();
    assertThat(again.claim(3, second)).isFalse();
    assertThat(again.claim(4, first)).isTrue();
    assertThat(again.claim(5, second)).isTrue();
  }

  @Test
  void anEntryOfALaterReleaseStopsTheVoterWithoutBeingApplied() {
    PolicyReplica replica =
        new PolicyReplica(
            new PolicyFeed(PolicyImage.EMPTY),
            PolicyVerifier.NONE,
            force,
            failure,
            () -> 0,
            () -> 0);

    assertThatThrownBy(() -> replica.apply(7, OperationId.command("propose-2"), proposal(), 1))
        .hasMessageContaining("entry 7")
        .hasMessageContaining("upgrade this node");

    assertThat(failure.cause()).isNotNull();
    assertThat(replica.feed().image()).isEqualTo(PolicyImage.EMPTY);
  }

  /** Voters of the first release refuse a proposal with a number, and read such entries. */
  @Test
  void aProposalCarriesItsRulesVersionInTheLogButNotOnTheWire() {
    List<CommandRequest> sent = new ArrayList<>();
    RaftDispatcher dispatcher =
        new RaftDispatcher((to, subject, request) -> {
          sent.add((CommandRequest) request);
          return new CompletableFuture<>();
        });
    new CommandGuard((policy, proposal) -> {}, () -> PolicySnapshot.EMPTY, force)
        .install(dispatcher);
    RaftServerProtocol guard = dispatcher.protocol();
    List<CommandRequest> received = new ArrayList<>();
    guard.registerCommandHandler(request -> {
      received.add(request);
      return new CompletableFuture<>();
    });
    CommandRequest proposed =
        CommandRequest.builder()
            .withSession(1)
            .withSequence(2)
            .withOperation(PrimitiveOperation.operation(PolicyReplica.PROPOSE, proposal()))
            .build();

    var unusedProposed = guard.command(OTHER, proposed);
    var unusedAtFollower = dispatcher.receive("command", sent.get(0));
    var unusedForwarded = guard.command(OTHER, received.get(0));
    var unusedAtLeader = dispatcher.receive("command", sent.get(1));

    assertThat(received)
        .extracting(request -> request.operation().id())
        .containsOnly(PolicyReplica.PROPOSE_BY_RULES_1);
    assertThat(sent)
        .extracting(request -> request.operation().id())
        .containsOnly(PolicyReplica.PROPOSE);
  }
}
