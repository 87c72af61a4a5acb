// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.raft.AtomixPolicyStore;
import io.rhizome.node.policy.raft.VoterConfig;
import io.rhizome.node.policy.raft.VoterTransport;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A mesh that grows from one to three voters has two, over real Raft, and one of them is revoked.
 */
@Timeout(90)
@Tag("slow")
class RevokedVoterTest {
  private static final NodeId STAYS = node(1);
  private static final NodeId REVOKED = node(2);
  private static final Duration SOON = Duration.ofSeconds(40);

  @TempDir Path directory;
  private final Map<NodeId, VoterTransport.Handler> handlers = new ConcurrentHashMap<>();
  private final ExecutorService blocking = Executors.newCachedThreadPool();
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private volatile boolean revoked;

  @AfterEach
  void stop() {
    blocking.shutdownNow();
    thread.shutdownNow();
  }

  /** A revoked node gets no answers. */
  private VoterTransport wire(NodeId self) {
    return new VoterTransport() {
      @Override
      public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeout) {
        Handler handler = handlers.get(to);
        return handler == null || (revoked && !to.equals(self))
            ? CompletableFuture.failedFuture(new ConnectException("nobody"))
            : handler.handle(self, subject, body);
      }

      @Override
      public Future<?> schedule(Runnable task, long delayNanos) {
        return thread.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      }

      @Override
      public void serve(Handler handler) {
        handlers.put(self, handler);
      }
    };
  }

  private AtomixPolicyStore open(NodeId self, Path path, List<NodeId> beside) throws IOException {
    return AtomixPolicyStore.start(
        VoterConfig.of(path, self, new TreeSet<>(beside), any -> true, any -> revoked),
        wire(self),
        (policy, proposal) -> {},
        thread,
        System::nanoTime);
  }

  private static CompletableFuture<Long> write(PolicyStore store) {
    return store
        .propose(
            new Proposal(
                ProposalId.random(new Random()),
                "mesh",
                store.snapshot().version(),
                List.of(Change.put(new ResourceKey("Site", "edge"), "{}", Change.ANY)),
                new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY)))
        .toCompletableFuture();
  }

  @Test
  void theRemainingVoterCannotWriteUntilAnOperatorOrdersRecovery() throws Exception {
    Epochs epochs =
        new Epochs("mesh", any -> true, PolicyCopyFile.epochIn(StateDirectory.open(directory)));
    QuorumConfig config =
        new QuorumConfig(
            StateDirectory.open(directory.resolve("policy")),
            STAYS,
            STAYS,
            new BootstrapDecision(STAYS, true, false),
            Duration.ofMinutes(1),
            DiskSeal.NONE);
    QuorumDependencies ports =
        VirtualMember.ports(
            epochs,
            (path, epoch, beside, mayJoin, isGone, any) -> open(STAYS, path, List.copyOf(beside)));
    try (QuorumMember member = new QuorumMember(config, ports, blocking)) {
      member.start();
      await().atMost(SOON).until(() -> member.store().status().role() == Role.LEADER);
      try (AtomixPolicyStore second = open(REVOKED, directory.resolve("second"), List.of(STAYS))) {
        await().atMost(SOON).until(() -> member.store().status().voters().size() == 2);
        await().atMost(SOON).until(() -> second.status().voters().size() == 2);
        assertThat(write(member.store()).join()).isEqualTo(1);

        revoked = true;
        assertThatThrownBy(() -> write(member.store()).join())
            .hasMessageContaining("1 of 2 voters unreachable");

        EpochStatement order = new EpochStatement("mesh", 1, STAYS, node(9), Bytes.EMPTY);
        await()
            .atMost(SOON)
            .until(() -> member.store().status().ageNanos() > Duration.ofSeconds(3).toNanos());
        assertThat(member.recover(order, false, same -> same).toCompletableFuture().join())
            .isEqualTo(1_000_000L);
        assertThat(member.store().status().voters()).containsExactly(STAYS);
        assertThat(write(member.store()).join()).isEqualTo(1_000_001L);
      }
    }
  }
}
