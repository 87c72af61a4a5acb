// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Origin;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node of a {@link SignedMesh} that gets policy only when a test says so. */
public final class RevokingNode {
  public final PolicyEnrolledMembers enrolled;
  public final Revocations revocations;
  final AtomicLong wallMillis = new AtomicLong(1_800_000_000_000L);
  final RevokingStore store;

  /** The voters' answer to every proposal; null if they decide honestly. */
  @Nullable PolicyException answer = PolicyException.undecided(false, "no quorum");

  /** The voters that this node knows; null for those of the mesh. */
  @Nullable List<NodeId> voters;

  private final SignedMesh mesh;
  private final PolicyFeed feed;

  /** Starts the node with the mesh's present policy, and with the revocations in a directory. */
  public RevokingNode(SignedMesh mesh, Path directory) throws IOException {
    this.mesh = mesh;
    feed = new PolicyFeed(mesh.store.image());
    enrolled = new PolicyEnrolledMembers(Enrollments.of(mesh.store.snapshot()));
    revocations =
        new Revocations(
            StateDirectory.open(directory),
            enrolled,
            mesh.verifier::signatures,
            wallMillis::get,
            Runnable::run);
    PolicyStore copy = new Copy();
    revocations.follow(copy);
    enrolled.watchPolicy(copy);
    store =
        new RevokingStore(
            mesh.first.nodeId(),
            copy,
            revocations,
            new MeshRules(mesh.id, null, change -> {}, wallMillis::get),
            mesh.verifier,
            same -> same,
            delay -> Runnable::run);
  }

  public void catchUp() {
    show(mesh.store.image());
  }

  void show(PolicyImage image) {
    feed.publish(image);
  }

  /** Offers revocations as a peer does, and returns how many the node takes. */
  public int offer(Origin... origins) {
    return revocations.merge(Stream.of(origins).map(PolicyCodec::encode).toList());
  }

  private final class Copy implements PolicyStore {
    @Override
    public CompletionStage<Long> propose(Proposal proposal) {
      return answer == null ? mesh.store.propose(proposal) : CompletableFuture.failedFuture(answer);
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
      return voters == null
          ? mesh.store.status()
          : new PolicyStatus(PolicyStatus.Role.FOLLOWER, voters, Optional.empty(), 0, 0, 0);
    }

    @Override
    public void close() {}
  }
}
