// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static io.rhizome.node.policy.quorum.BootstrapDecisionTest.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.raft.AtomixPolicyStore;
import io.rhizome.node.policy.raft.VoterConfig;
import io.rhizome.node.policy.raft.VoterTransport;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A starting voter learns that another node has declared an epoch, or is closed. */
@Timeout(60)
@Tag("slow")
class QuorumMemberTest {
  private static final NodeId SELF = node(1);
  private static final EpochStatement NEWER =
      new EpochStatement("mesh", 1, node(2), node(2), Bytes.EMPTY);
  private static final Duration SOON = Duration.ofSeconds(20);

  private final ExecutorService blocking = Executors.newCachedThreadPool();
  private final List<String> openedIn = new CopyOnWriteArrayList<>();
  @TempDir private Path directory;
  private VoterDirectory voter;

  /** Bootstraps policy and stops the node. */
  @BeforeEach
  void hasAVote() throws Exception {
    voter = VoterDirectory.in(StateDirectory.open(directory.resolve("policy")));
    try (QuorumMember before = policies(epochs(), blocking, () -> {})) {
      before.start();
      await().atMost(SOON).until(() -> before.store().status().role() == Role.LEADER);
    }
    assertThat(voter.exists()).isTrue();
    openedIn.clear();
  }

  @AfterEach
  void stop() {
    blocking.shutdownNow();
  }

  private Epochs epochs() throws IOException {
    return new Epochs("mesh", any -> true, PolicyCopyFile.epochIn(StateDirectory.open(directory)));
  }

  private QuorumMember policies(Epochs epochs, Executor executor, Runnable onOpening)
      throws IOException {
    QuorumDependencies.VoterOpening opening =
        (path, label, beside, welcome, gone, thread) -> {
          openedIn.add(label);
          onOpening.run();
          return AtomixPolicyStore.start(
              VoterConfig.of(path, SELF, beside, welcome, gone),
              new NobodyThere(thread),
              (policy, proposal) -> {},
              thread,
              System::nanoTime);
        };
    return new QuorumMember(
        new QuorumConfig(
            StateDirectory.open(directory.resolve("policy")),
            SELF,
            SELF,
            new BootstrapDecision(SELF, true, false),
            Duration.ofMinutes(1),
            DiskSeal.NONE),
        VirtualMember.ports(epochs, opening),
        executor);
  }

  private void isFencedAndMayBeAskedAgain(QuorumMember policies) {
    await().atMost(SOON).until(() -> !voter.exists() && Files.isDirectory(voter.aside()));
    assertThat(openedIn).containsExactly("");
    await().atMost(SOON).until(() -> policies.store().status().voters().equals(List.of(node(2))));
    assertThat(policies.store().status().role()).isEqualTo(Role.FOLLOWER);
    await()
        .atMost(SOON)
        .until(() -> policies.acceptInvitation(node(2), List.of(node(2))) && openedIn.size() == 2);
    assertThat(openedIn).containsExactly("", NEWER.label());
  }

  @Test
  void isFencedByANewerEpochWhileItsVoterOpens() throws Exception {
    Epochs epochs = epochs();
    try (QuorumMember policies = policies(epochs, blocking, () -> epochs.learnEpoch(NEWER))) {
      policies.start();
      isFencedAndMayBeAskedAgain(policies);
    }
  }

  @Test
  void isFencedByANewerEpochJustBeforeItsVoterOpens() throws Exception {
    Epochs epochs = epochs();
    AtomicInteger tasks = new AtomicInteger();
    Executor third =
        task -> {
          if (tasks.incrementAndGet() == 3) { // Two steps look at the directory.
            epochs.learnEpoch(NEWER);
          }
          blocking.execute(task);
        };
    try (QuorumMember policies = policies(epochs, third, () -> {})) {
      policies.start();
      isFencedAndMayBeAskedAgain(policies);
    }
  }

  @Test
  void opensNoVoterAfterItIsClosed() throws Exception {
    AtomicInteger tasks = new AtomicInteger();
    CompletableFuture<Runnable> opening = new CompletableFuture<>();
    Executor untilThird =
        task -> {
          if (tasks.incrementAndGet() == 3) {
            opening.complete(task);
          } else {
            blocking.execute(task);
          }
        };
    try (QuorumMember policies = policies(epochs(), untilThird, () -> {})) {
      policies.start();
      opening.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }

    opening.join().run();

    assertThat(openedIn).isEmpty();
  }

  private record NobodyThere(ScheduledExecutorService timers) implements VoterTransport {
    @Override
    public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeout) {
      return CompletableFuture.failedFuture(new ConnectException("nobody"));
    }

    @Override
    public Future<?> schedule(Runnable task, long delayNanos) {
      return timers.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void serve(Handler handler) {}
  }
}
