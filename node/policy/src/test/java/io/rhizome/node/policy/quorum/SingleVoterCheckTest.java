// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SingleVoterCheckTest {
  @Test
  void aPeersWordNeitherNamesTheVotersNorConfirmsTheCopy(@TempDir Path dir) throws IOException {
    SignedMesh mesh = new SignedMesh(dir, true);
    NodeId self = mesh.first.nodeId();
    NodeId peer = mesh.second.nodeId();
    StateDirectory policy = StateDirectory.open(dir.resolve("policy"));
    FollowerPolicyStore.saveCopy(PolicyCopyFile.copyIn(policy), List.of(self), mesh.store.image());
    QuorumDependencies ports =
        VirtualMember.ports(
            new Epochs(mesh.id, any -> true, PolicyCopyFile.epochIn(policy)),
            (path, epoch, seeds, mayJoin, mayRemove, thread) -> {
              throw new IOException("no voter is opened");
            },
            () -> List.of(self, peer),
            new VoterLinks((site, other) -> false, node -> false));
    VirtualScheduler time = new VirtualScheduler();
    PolicyStores stores =
        new PolicyStores(
            new FollowerPolicyStore(
                ports.source(),
                PolicyCopyFile.copyIn(policy),
                time,
                time::nanoTime,
                new Random(1)));
    EpochExchange exchange =
        new EpochExchange(node ->
            CompletableFuture.completedFuture(new PeerPolicy(new TreeSet<>(List.of(peer)), 1)));
    AtomicBoolean confirmed = new AtomicBoolean();

    new SingleVoterCheck(self, ports, exchange, stores, time).start(() -> confirmed.set(true));
    time.pass(Duration.ofSeconds(1));

    assertThat(stores.follower().status().voters()).containsExactly(self);
    assertThat(confirmed).isFalse();
  }
}
