// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.VotingPolicyStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A voter whose log is one image file. It leads if it is the only voter. */
final class VirtualVoter implements VotingPolicyStore {
  final CompletableFuture<Void> ready = new CompletableFuture<>();
  final String epoch;
  final SortedSet<NodeId> voters;
  final SortedSet<NodeId> removed = new TreeSet<>();
  private final Path log;
  private final boolean afresh;
  private final PolicyFeed feed;
  long ageNanos;
  boolean replayed = true;
  boolean stopped;
  boolean closed;

  VirtualVoter(Path directory, String epoch, NodeId self, SortedSet<NodeId> beside)
      throws IOException {
    this.epoch = epoch;
    this.voters = new TreeSet<>(beside);
    this.voters.add(self);
    this.log = directory.resolve("log");
    this.afresh = !Files.exists(log);
    if (afresh) {
      Files.write(log, PolicyCodec.encode(PolicyImage.EMPTY));
    }
    this.feed = new PolicyFeed(PolicyCodec.image(Files.readAllBytes(log)));
  }

  void commit(PolicyImage next) {
    try {
      Files.write(log, PolicyCodec.encode(next));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    feed.replace(next);
  }

  @Override
  public CompletionStage<Void> ready() {
    return ready;
  }

  @Override
  public boolean hasReplayed() {
    return replayed;
  }

  @Override
  public boolean beganAfresh() {
    return afresh;
  }

  @Override
  public boolean hasStopped() {
    return stopped;
  }

  @Override
  public CompletionStage<Void> remove(NodeId dead) {
    removed.add(dead);
    voters.remove(dead);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> begin(PolicyImage begun) {
    commit(begun);
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public boolean isDecided(Voting voting) {
    return voting.current();
  }

  @Override
  public CompletionStage<Void> handOver() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<PolicyImage> retire() {
    return CompletableFuture.completedFuture(image());
  }

  @Override
  public CompletionStage<Long> propose(Proposal proposal) {
    return CompletableFuture.failedFuture(new UnsupportedOperationException());
  }

  @Override
  public PolicyImage image() {
    return feed.image();
  }

  @Override
  public Runnable watch(long after, PolicyWatcher watcher) {
    return feed.watch(after, watcher);
  }

  @Override
  public PolicyStatus status() {
    return new PolicyStatus(
        voters.size() == 1 ? Role.LEADER : Role.VOTER,
        List.copyOf(voters),
        Optional.empty(),
        1,
        snapshot().version(),
        ageNanos);
  }

  @Override
  public void close() {
    closed = true;
  }
}
