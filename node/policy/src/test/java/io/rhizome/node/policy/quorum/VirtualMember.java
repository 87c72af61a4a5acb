// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicySource.Voting;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.VotingPolicyStore;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Runs a node's {@link QuorumMember} in virtual time, on real files. */
final class VirtualMember {
  static final NodeId SELF = node(1);

  private static final VoterLinks FREE = new VoterLinks((site, other) -> false, node -> false);

  final VirtualScheduler time = new VirtualScheduler();
  final List<VirtualVoter> opened = new ArrayList<>();
  final List<NodeId> invited = new ArrayList<>();
  final Epochs epochs;
  final QuorumMember member;

  /** The other nodes that gossip sees. */
  final List<NodeId> seen = new ArrayList<>();

  /** The voter sets that other nodes report. */
  final SortedMap<NodeId, Voting> votings = new TreeMap<>();

  boolean openingFails;
  boolean getsItsVote = true;
  boolean replaysAtOnce = true;
  int attempts;
  int failuresOfMembership;

  /**
   * Starts a node on what an earlier run left in that directory.
   *
   * @param founder whether it may found policy, alone
   */
  VirtualMember(Path directory, boolean founder) throws IOException {
    this(directory, founder, UnaryOperator.identity());
  }

  /**
   * Starts a node whose follower may have a thread of its own.
   *
   * @param copyThread chooses that thread, given {@link #time}
   */
  VirtualMember(Path directory, boolean founder, UnaryOperator<VirtualScheduler> copyThread)
      throws IOException {
    epochs =
        new Epochs(
            "mesh",
            any -> true,
            PolicyCopyFile.epochIn(StateDirectory.open(directory.resolve("policy"))));
    member =
        new QuorumMember(
            new QuorumConfig(
                StateDirectory.open(directory.resolve("policy")),
                SELF,
                founder ? SELF : node(2),
                new BootstrapDecision(SELF, true, false),
                Duration.ofMinutes(1),
                DiskSeal.NONE),
            ports(
                new Others(votings),
                epochs,
                this::open,
                (node, voters) -> invited.add(node),
                this::view,
                FREE),
            time.blocking(),
            time,
            copyThread.apply(time),
            time::nanoTime,
            time::nanoTime);
    member.start();
  }

  private VotingPolicyStore open(
      Path path,
      String epoch,
      SortedSet<NodeId> beside,
      Predicate<NodeId> mayJoin,
      Predicate<NodeId> isGone,
      ScheduledExecutorService thread)
      throws IOException {
    attempts++;
    if (openingFails) {
      throw new IOException(path.resolve("votes") + " is damaged");
    }
    VirtualVoter voter = new VirtualVoter(path, epoch, SELF, beside);
    voter.replayed = replaysAtOnce;
    if (getsItsVote) {
      voter.ready.complete(null);
    }
    opened.add(voter);
    return voter;
  }

  /** Returns the ports of an isolated node. */
  static QuorumDependencies ports(Epochs epochs, QuorumDependencies.VoterOpening voters) {
    return ports(epochs, voters, List::of, FREE);
  }

  /** Returns the ports of a node that reaches others only through its voter. */
  static QuorumDependencies ports(
      Epochs epochs,
      QuorumDependencies.VoterOpening voters,
      Supplier<List<NodeId>> seen,
      VoterLinks links) {
    return ports(
        new Others(new TreeMap<>()),
        epochs,
        voters,
        (node, beside) -> {},
        () -> viewOf(seen.get()),
        links);
  }

  private static QuorumDependencies ports(
      PolicySource source,
      Epochs epochs,
      QuorumDependencies.VoterOpening voters,
      BiConsumer<NodeId, SortedSet<NodeId>> invite,
      Supplier<MembershipView> membership,
      VoterLinks links) {
    return new QuorumDependencies(
        source,
        voters,
        invite,
        node -> CompletableFuture.failedFuture(new ConnectException("nobody")),
        epochs,
        membership,
        new AllEnrolled(),
        policy -> policy,
        links,
        NodeRuntime.system());
  }

  static NodeId node(int first) {
    return BootstrapDecisionTest.node(first);
  }

  static EpochStatement epoch(int number, int node) {
    return new EpochStatement("mesh", number, node(node), node(9), Bytes.EMPTY);
  }

  /** The voter that was opened last. */
  VirtualVoter voter() {
    return opened.get(opened.size() - 1);
  }

  private MembershipView view() {
    if (failuresOfMembership > 0) {
      failuresOfMembership--;
      throw new IllegalStateException("a fault of gossip");
    }
    return viewOf(seen);
  }

  private static MembershipView viewOf(List<NodeId> seen) {
    SortedMap<NodeId, Member> members = new TreeMap<>();
    Endpoint at = new Endpoint("192.0.2.1", 1);
    for (NodeId id : seen) {
      members.put(
          id,
          new Member(
              id,
              Member.Status.ALIVE,
              1,
              new NodeState(at, at, Collections.emptySortedMap(), List.of()),
              0,
              Reachability.DIRECT,
              Coordinate.ORIGIN));
    }
    return new MembershipView(SELF, 1, members);
  }

  private static final class AllEnrolled implements EnrolledMembers {
    @Override
    public boolean isNode(NodeId id) {
      return true;
    }

    @Override
    public boolean isOperator(NodeId id) {
      return true;
    }

    @Override
    public Optional<String> name(NodeId node) {
      return Optional.empty();
    }

    @Override
    public Optional<PublicKey> publicKey(NodeId node) {
      return Optional.empty();
    }

    @Override
    public SortedMap<String, String> labels(NodeId node) {
      return Collections.emptySortedMap();
    }

    @Override
    public boolean verify(NodeId signer, byte[] message, byte[] signature) {
      return true;
    }
  }

  /** Peers that report only their voter sets. */
  private record Others(SortedMap<NodeId, Voting> votings) implements PolicySource {
    @Override
    public Runnable follow(NodeId voter, long after, Listener listener) {
      Voting voting = votings.get(voter);
      if (voting != null && after == Long.MAX_VALUE) {
        listener.onVoting(voting);
      }
      listener.onEnd("nobody");
      return () -> {};
    }

    @Override
    public CompletionStage<Long> propose(NodeId voter, Proposal proposal) {
      return CompletableFuture.failedFuture(new ConnectException("nobody"));
    }
  }
}
