// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.VirtualMember.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.Change;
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
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The last step of a move over real Raft: the leader finds that its own vote is the surplus. */
@Timeout(240)
@Tag("slow")
class RetiredVoterTest {
  private static final NodeId LEADER = node(1);
  private static final List<NodeId> OTHERS = List.of(node(2), node(3), node(4));
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final Map<NodeId, VoterTransport.Handler> handlers = new ConcurrentHashMap<>();
  private final ExecutorService blocking = Executors.newCachedThreadPool();
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final List<AtomixPolicyStore> others = new CopyOnWriteArrayList<>();
  private final AtomicLong plannerNanos = new AtomicLong();

  @AfterEach
  void stop() {
    others.forEach(AtomixPolicyStore::close);
    blocking.shutdownNow();
    thread.shutdownNow();
  }

  private AtomixPolicyStore open(
      NodeId self, Path path, List<NodeId> beside, Predicate<NodeId> mayRemove) throws IOException {
    VoterTransport wire =
        new VoterTransport() {
          @Override
          public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long limit) {
            Handler handler = handlers.get(to);
            return handler == null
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
    VoterConfig usual = VoterConfig.of(path, self, new TreeSet<>(beside), any -> true, mayRemove);
    return AtomixPolicyStore.start(usual, wire, (policy, proposal) -> {}, thread, System::nanoTime);
  }

  @Test
  void aLeaderBehindANatHandsOverAndTheOthersGoOnWriting() throws Exception {
    QuorumDependencies ports =
        VirtualMember.ports(
            new Epochs("mesh", any -> true, PolicyCopyFile.epochIn(StateDirectory.open(directory))),
            (path, epoch, beside, mayJoin, mayRemove, any) ->
                open(LEADER, path, List.copyOf(beside), mayRemove),
            () -> others.isEmpty() ? List.of(LEADER) : List.of(LEADER, node(2), node(3), node(4)),
            new VoterLinks((site, other) -> false, LEADER::equals));
    QuorumConfig config =
        new QuorumConfig(
            StateDirectory.open(directory.resolve("policy")),
            LEADER,
            LEADER,
            new BootstrapDecision(LEADER, true, false),
            Duration.ofMinutes(1),
            DiskSeal.NONE);
    try (QuorumMember member =
        new QuorumMember(
            config,
            ports,
            blocking,
            Executors.newSingleThreadScheduledExecutor(),
            Executors.newSingleThreadScheduledExecutor(),
            plannerNanos::get,
            System::nanoTime)) {
      member.start();
      passTimeUntil(() -> member.store().status().role() == Role.LEADER);
      for (NodeId id : OTHERS) {
        others.add(open(id, directory.resolve(id.toString()), List.of(LEADER), any -> false));
        await().atMost(SOON).until(() -> member.store().status().voters().contains(id));
      }
      assertThat(write(member.store())).isEqualTo(1);

      VoterDirectory log = VoterDirectory.in(StateDirectory.open(directory.resolve("policy")));
      passTimeUntil(() -> !log.exists());

      assertThat(member.store().status().role()).isEqualTo(Role.FOLLOWER);
      assertThat(member.store().status().voters()).containsAll(OTHERS);
      assertThat(member.store().snapshot().version()).isEqualTo(1);
      await()
          .atMost(SOON)
          .until(() -> others.get(0).status().leader().filter(OTHERS::contains).isPresent());
      assertThat(write(others.get(0))).isEqualTo(2);
      assertThat(others.get(0).status().voters()).isEqualTo(OTHERS);
    }
  }

  /** The member's clock runs only here, so it plans nothing while the others join. */
  private void passTimeUntil(BooleanSupplier condition) {
    await()
        .atMost(SOON)
        .until(() -> {
          plannerNanos.addAndGet(Duration.ofSeconds(2).toNanos());
          return condition.getAsBoolean();
        });
  }

  private static long write(PolicyStore store) {
    long version = store.snapshot().version();
    return store
        .propose(
            new Proposal(
                ProposalId.random(new Random()),
                "mesh",
                version,
                List.of(Change.put(new ResourceKey("Site", "s" + version), "{}", Change.ANY)),
                new Proof(Proof.By.OPERATOR, "anna", Bytes.EMPTY, Bytes.EMPTY)))
        .toCompletableFuture()
        .join();
  }
}
