// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.origins.MeshVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FoundingTest {
  private static Founding of(int resources) {
    return new Founding(
        "mesh",
        IntStream.range(0, resources)
            .mapToObj(i -> Change.put(new ResourceKey("Tenant", "t" + i), "{}", Change.ABSENT))
            .toList());
  }

  /** The expected body is that of release 0.6, whose founding nodes must derive the same. */
  @Test
  void onlyTheRosterOfAnEarlierReleaseFoundsAMeshWithAnUpgradeToFinish(@TempDir Path dir)
      throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve("node.key"));
    MeshKey.create(dir.resolve("mesh.key"));
    MeshKey key = MeshKey.load(dir.resolve("mesh.key"));
    Path file = dir.resolve(Roster.FILE);
    new Roster(List.of(Roster.Entry.of("node-1", node, new TreeMap<>())), List.of()).write(file);
    String written = Files.readString(file);

    for (String text :
        List.of(written, written.replaceAll("#.*\n", ""), "# protect: false\n" + written)) {
      Roster roster = Roster.load(Files.writeString(file, text));
      assertThat(Founding.of(roster, key).policy().isUpgradeFinished()).isTrue();
    }
    Roster earlier = Roster.load(Files.writeString(file, "# protect: true\n" + written));
    assertThat(Founding.of(earlier, key).policy().isUpgradeFinished()).isFalse();
    assertThat(Founding.of(earlier, key).changes().get(0).body())
        .isEqualTo("{\"founder\":\"%s\",\"mesh\":\"%s\"}", node.nodeId(), key.meshId());
  }

  @Test
  void refusesAnEarlierFoundingThatHasNoRoomForItsProtection() {
    assertThat(of(PolicyLimits.MAX_CHANGES - 1).protectedBy(List.of()).policy().isProtected())
        .isTrue();
    assertThatThrownBy(() -> of(PolicyLimits.MAX_CHANGES).protectedBy(List.of()))
        .hasMessageContainingAll("at most 63 resources, not 64", "join with a token");
  }

  @Test
  void aFullFirstPolicyFoundsAProtectedMeshThatAFollowerVerifies(@TempDir Path dir)
      throws Exception {
    Identity node = Identity.loadOrCreate(dir.resolve("node.key"));
    MeshKey.create(dir.resolve("mesh.key"));
    Roster roster =
        new Roster(List.of(Roster.Entry.of("node-1", node, new TreeMap<>())), List.of());
    Founding founding =
        Founding.of(roster, MeshKey.load(dir.resolve("mesh.key")))
            .with(of(PolicyLimits.MAX_CHANGES - 3).changes())
            .protectedBy(List.of());
    Enrollments known = Enrollments.of(founding.policy());
    MeshVerifier verifier =
        new MeshVerifier(founding.mesh(), () -> known, () -> 0, (sender, why) -> {});
    MeshRules rules = new MeshRules(founding.mesh(), founding, change -> {}, () -> 0);

    try (PolicyStore store = new InMemoryPolicyStore(node.nodeId(), rules, verifier, () -> 0)) {
      store.propose(founding.proposal(node, 0, new Random(1))).toCompletableFuture().join();
      PolicyImage received = PolicyCodec.image(PolicyCodec.encode(store.image()));

      verifier.checkReceived(PolicyImage.EMPTY, received);
      assertThat(received.snapshot().isProtected()).isTrue();
      assertThat(received.snapshot().resources()).hasSize(PolicyLimits.MAX_CHANGES + 1);
    }
  }
}
