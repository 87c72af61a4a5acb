// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.SignedVoterList;
import io.rhizome.mesh.v1.SignedVoterListSet;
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
 * that one of its voters has named. Signed lists carry that word through nodes that need not be
 * trusted.
 *
 * <p>Example: a follower knows the voters a, b and c, which d, e and f replace while it is off. The
 * last signed list of c names c, d and e, and that of d names d, e and f. Thread-safe; does not
 * block.
 */
public final class SignedVoterLists {
  /** Bounds the file and each answer to about 20 kB. */
  private static final int MAX_SIGNERS = 64;

  private static final int MAX_VOTERS = 16;

  private final String mesh;
  private final Supplier<String> epoch;

  /** The signed list that has changed least recently comes first. */
  private final Map<NodeId, SignedVoterList> bySigner = new LinkedHashMap<>();

  /** Starts with the stored signed lists. {@code epoch} gives the label of the newest epoch. */
  public SignedVoterLists(String mesh, Supplier<String> epoch, SignedVoterListSet stored) {
    this.mesh = mesh;
    this.epoch = epoch;
    stored.getVoterListsList().forEach(this::put);
  }

  public synchronized SignedVoterListSet all() {
    return SignedVoterListSet.newBuilder().addAllVoterLists(bySigner.values()).build();
  }

  /** The voters that a node has named last in this epoch; empty if it has named none. */
  synchronized Set<NodeId> namedBy(NodeId signer) {
    SignedVoterList voterList = bySigner.get(signer);
    return voterList == null || !voterList.getEpoch().equals(epoch.get())
        ? Set.of()
        : voterList.getVotersList().stream()
            .map(id -> NodeId.of(id.toByteArray()))
            .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Signs the present voters if a node is one of them, or was one at its last signed list. */
  synchronized void sign(Identity self, Collection<NodeId> voters) {
    Set<NodeId> last = namedBy(self.nodeId());
    Set<NodeId> now = new TreeSet<>(voters);
    if (!last.equals(now) && (now.contains(self.nodeId()) || last.contains(self.nodeId()))) {
      SignedVoterList.Builder next =
          SignedVoterList.newBuilder()
              .setKey(ByteString.copyFrom(self.publicKey().getEncoded()))
              .setEpoch(epoch.get())
              .setSequence(
                  bySigner
                          .getOrDefault(self.nodeId(), SignedVoterList.getDefaultInstance())
                          .getSequence()
                      + 1);
      now.forEach(voter -> next.addVoters(ByteString.copyFrom(voter.bytes())));
      put(next.setSignature(ByteString.copyFrom(self.sign(signedBytes(next.build())))).build());
    }
  }

  /**
   * Returns the given voters, and all nodes that signed lists lead to from them. A node that may
   * not vote is left out, so no further signed list is taken from it.
   *
   * <p>The signed list of a revoked key leads only to keys that the mesh is known to have enrolled.
   * An honest voter has named no others, because whoever knows its revocation knows all earlier
   * enrollments. A thief of the key could otherwise name a new key, which no revocation would
   * reach. The same holds for the stored signed list of a node that has lost the right to vote,
   * which may be the only way to its successors.
   */
  synchronized Set<NodeId> trusted(
      Collection<NodeId> voters,
      Predicate<NodeId> enrolled,
      Predicate<NodeId> revoked,
      Predicate<NodeId> mayVote) {
    Set<NodeId> trusted = new TreeSet<>(voters);
    for (Deque<NodeId> open = new ArrayDeque<>(trusted); !open.isEmpty(); ) {
      NodeId signer = open.remove();
      boolean inGoodStanding = mayVote.test(signer) && !revoked.test(signer);
      namedBy(signer).stream()
          .filter(named -> inGoodStanding || enrolled.test(named) || revoked.test(named))
          .filter(trusted::add)
          .forEach(open::add);
    }
    trusted.removeIf(mayVote.negate());
    return trusted;
  }

  /**
   * Takes the valid and newer signed lists of the signers that pass a test. Returns true if it took
   * any.
   */
  synchronized boolean merge(SignedVoterListSet offered, Predicate<NodeId> signers) {
    boolean took = false;
    for (SignedVoterList voterList :
        offered.getVoterListsList().stream().limit(MAX_SIGNERS).toList()) {
      SignedVoterList known = bySigner.get(signerOf(voterList));
      boolean newer =
          known == null
              || !known.getEpoch().equals(epoch.get())
              || known.getSequence() < voterList.getSequence();
      if (newer && signers.test(signerOf(voterList)) && isValid(voterList)) {
        put(voterList);
        took = true;
      }
    }
    return took;
  }

  private boolean isValid(SignedVoterList voterList) {
    try {
      return voterList.getEpoch().equals(epoch.get())
          && voterList.getVotersCount() <= MAX_VOTERS
          && voterList.getVotersList().stream().allMatch(id -> id.size() == NodeId.BYTES)
          && PublicKeys.verify(
              PublicKeys.parse(
                  Base64.getEncoder().encodeToString(voterList.getKey().toByteArray())),
              signedBytes(voterList),
              voterList.getSignature().toByteArray());
    } catch (IllegalArgumentException noKey) {
      return false;
    }
  }

  private byte[] signedBytes(SignedVoterList voterList) {
    return ByteString.copyFromUtf8(
            "rhizome-voters-v1\0" + mesh + "\0" + voterList.getEpoch() + "\0")
        .concat(
            ByteString.copyFrom(
                ByteBuffer.allocate(Long.BYTES).putLong(voterList.getSequence()).array()))
        .concat(ByteString.copyFrom(voterList.getVotersList()))
        .toByteArray();
  }

  private void put(SignedVoterList voterList) {
    bySigner.remove(signerOf(voterList));
    bySigner.put(signerOf(voterList), voterList);
    if (bySigner.size() > MAX_SIGNERS) {
      bySigner.remove(bySigner.keySet().iterator().next());
    }
  }

  private static NodeId signerOf(SignedVoterList voterList) {
    return NodeId.ofPublicKey(voterList.getKey().toByteArray());
  }
}
