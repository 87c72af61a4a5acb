// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.VoterWarrant;
import io.rhizome.mesh.v1.VoterWarrants;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The latest signed list of voters from each recent voter. A follower takes policy only from nodes
 * that one of its voters has named. Warrants carry that word through nodes that need not be
 * trusted.
 *
 * <p>Example: a follower knows the voters a, b and c, which d, e and f replace while it is off. The
 * last warrant of c names c, d and e, and that of d names d, e and f. Thread-safe; does not block.
 */
public final class Warrants {
  /** Bounds the file and each answer to about 20 kB. */
  private static final int MAX_SIGNERS = 64;

  private static final int MAX_VOTERS = 16;

  private final String mesh;
  private final Supplier<String> epoch;

  /** The warrant that has changed least recently comes first. */
  private final Map<NodeId, VoterWarrant> bySigner = new LinkedHashMap<>();

  /** Starts with the stored warrants. {@code epoch} gives the label of the newest epoch. */
  public Warrants(String mesh, Supplier<String> epoch, VoterWarrants stored) {
    this.mesh = mesh;
    this.epoch = epoch;
    stored.getWarrantsList().forEach(this::put);
  }

  public synchronized VoterWarrants all() {
    return VoterWarrants.newBuilder().addAllWarrants(bySigner.values()).build();
  }

  /** The voters that a node has named last in this epoch; empty if it has named none. */
  synchronized Set<NodeId> namedBy(NodeId signer) {
    VoterWarrant warrant = bySigner.get(signer);
    return warrant == null || !warrant.getEpoch().equals(epoch.get())
        ? Set.of()
        : warrant.getVotersList().stream()
            .map(id -> NodeId.of(id.toByteArray()))
            .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Signs the present voters if a node is one of them, or was one at its last warrant. */
  synchronized void sign(Identity self, Collection<NodeId> voters) {
    Set<NodeId> last = namedBy(self.nodeId());
    Set<NodeId> now = new TreeSet<>(voters);
    if (!last.equals(now) && (now.contains(self.nodeId()) || last.contains(self.nodeId()))) {
      VoterWarrant.Builder next =
          VoterWarrant.newBuilder()
              .setKey(ByteString.copyFrom(self.publicKey().getEncoded()))
              .setEpoch(epoch.get())
              .setSequence(
                  bySigner
                          .getOrDefault(self.nodeId(), VoterWarrant.getDefaultInstance())
                          .getSequence()
                      + 1);
      now.forEach(voter -> next.addVoters(ByteString.copyFrom(voter.bytes())));
      put(next.setSignature(ByteString.copyFrom(self.sign(signedBytes(next.build())))).build());
    }
  }

  /**
   * Returns the given voters, and all nodes that warrants lead to from them. A node that may not
   * vote is left out, so no further warrant is taken from it.
   *
   * <p>The warrant of a revoked key leads only to keys that the mesh is known to have admitted. An
   * honest voter has named no others, because whoever knows its revocation knows all earlier
   * admissions. A thief of the key could otherwise name a new key, which no revocation would reach.
   * The same holds for the stored warrant of a node that has lost the right to vote, which may be
   * the only way to its successors.
   */
  synchronized Set<NodeId> trusted(
      Collection<NodeId> voters,
      Predicate<NodeId> admitted,
      Predicate<NodeId> revoked,
      Predicate<NodeId> mayVote) {
    Set<NodeId> trusted = new TreeSet<>(voters);
    for (Deque<NodeId> open = new ArrayDeque<>(trusted); !open.isEmpty(); ) {
      NodeId signer = open.remove();
      boolean inGoodStanding = mayVote.test(signer) && !revoked.test(signer);
      namedBy(signer).stream()
          .filter(named -> inGoodStanding || admitted.test(named) || revoked.test(named))
          .filter(trusted::add)
          .forEach(open::add);
    }
    trusted.removeIf(mayVote.negate());
    return trusted;
  }

  /**
   * Takes the valid and newer warrants of the signers that pass a test. Returns true if it took
   * any.
   */
  synchronized boolean merge(VoterWarrants offered, Predicate<NodeId> signers) {
    boolean took = false;
    for (VoterWarrant warrant : offered.getWarrantsList().stream().limit(MAX_SIGNERS).toList()) {
      VoterWarrant known = bySigner.get(signerOf(warrant));
      boolean newer =
          known == null
              || !known.getEpoch().equals(epoch.get())
              || known.getSequence() < warrant.getSequence();
      if (newer && signers.test(signerOf(warrant)) && isValid(warrant)) {
        put(warrant);
        took = true;
      }
    }
    return took;
  }

  private boolean isValid(VoterWarrant warrant) {
    try {
      return warrant.getEpoch().equals(epoch.get())
          && warrant.getVotersCount() <= MAX_VOTERS
          && warrant.getVotersList().stream().allMatch(id -> id.size() == NodeId.BYTES)
          && PublicKeys.verify(
              PublicKeys.parse(Base64.getEncoder().encodeToString(warrant.getKey().toByteArray())),
              signedBytes(warrant),
              warrant.getSignature().toByteArray());
    } catch (IllegalArgumentException noKey) {
      return false;
    }
  }

  private byte[] signedBytes(VoterWarrant warrant) {
    return ByteString.copyFromUtf8("rhizome-voters-v1\0" + mesh + "\0" + warrant.getEpoch() + "\0")
        .concat(
            ByteString.copyFrom(
                ByteBuffer.allocate(Long.BYTES).putLong(warrant.getSequence()).array()))
        .concat(ByteString.copyFrom(warrant.getVotersList()))
        .toByteArray();
  }

  private void put(VoterWarrant warrant) {
    bySigner.remove(signerOf(warrant));
    bySigner.put(signerOf(warrant), warrant);
    if (bySigner.size() > MAX_SIGNERS) {
      bySigner.remove(bySigner.keySet().iterator().next());
    }
  }

  private static NodeId signerOf(VoterWarrant warrant) {
    return NodeId.ofPublicKey(warrant.getKey().toByteArray());
  }
}
