// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Decides whether the founder, which has no policy, bootstraps a new one.
 *
 * <p>Goals: a new mesh gets its policy at once, and a mesh never has two policies, even if the
 * founder lost its disk. Algorithm: ask other nodes first, and follow the voter set that is
 * reported most often. Example: the founder starts with an empty directory. Two of three peers
 * report the voters a, b and c, so it follows them.
 *
 * @param neverHadPolicy whether this node has never heard of a policy; also true for a fresh copy
 *     of the directory after a disk loss
 * @param hasPeers whether the mesh was created with more than one node
 */
public record BootstrapDecision(NodeId self, boolean neverHadPolicy, boolean hasPeers) {
  /** The time that the founder of a single-node mesh waits for other nodes. */
  static final long ALONE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The time that a founder with peers waits for one. The peers may have a policy and be
   * unreachable for now, in which case a second policy would split the mesh.
   */
  static final long PEERLESS_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A decision. */
  public sealed interface Verdict {
    /** Ask other nodes again. */
    record Wait() implements Verdict {}

    /** Bootstrap a new policy. */
    record Found() implements Verdict {}

    /** Follow these voters. */
    record Follow(SortedSet<NodeId> voters) implements Verdict {}

    /** Wait for an operator to intervene. */
    record Stranded(String why) implements Verdict {}
  }

  /**
   * Decides the next step.
   *
   * @param waitedNanos the time since the first query
   * @param others the number of reachable peers
   * @param answers the responses received
   */
  Verdict decide(long waitedNanos, int others, Collection<PeerPolicy> answers) {
    long patienceNanos = hasPeers ? PEERLESS_NANOS : ALONE_NANOS;
    if ((others == 0 && waitedNanos < patienceNanos) || 2 * answers.size() < others) {
      return new Verdict.Wait();
    }
    SortedMap<String, List<SortedSet<NodeId>>> lists = new TreeMap<>();
    for (PeerPolicy answer : answers) {
      SortedSet<NodeId> besides = new TreeSet<>(answer.voters());
      besides.remove(self);
      if (!besides.isEmpty()) {
        String list = besides.stream().map(NodeId::toString).collect(Collectors.joining(" "));
        lists.computeIfAbsent(list, any -> new ArrayList<>()).add(answer.voters());
      }
    }
    Optional<SortedSet<NodeId>> most =
        lists.values().stream().max(Comparator.comparingInt(List::size)).map(same -> same.get(0));
    if (most.isPresent()) {
      return new Verdict.Follow(most.get());
    }
    long version = answers.stream().mapToLong(PeerPolicy::version).max().orElse(0);
    if (version > 0) {
      return new Verdict.Stranded(
          "this node had the only vote on policy and has lost its directory; other nodes have copies"
              + " up to version %d: see `rhizome policy status`, then `rhizome policy recover --from"
                  .formatted(version)
              + " NODE` with the one that has the newest");
    }
    return neverHadPolicy
        ? new Verdict.Found()
        : new Verdict.Stranded(
            "this node founded the mesh's policy and has lost its directory, and no other node that"
                + " it reaches knows a policy: bring one back, or begin with an empty policy by"
                + " `rhizome policy recover --from NODE` with this node's name, and then `rhizome"
                + " policy restore FILE`");
  }
}
