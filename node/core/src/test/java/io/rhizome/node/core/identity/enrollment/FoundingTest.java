// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.core.identity.MeshKey;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.ResourceKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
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
  void refusesAFoundingThatHasNoRoomForItsProtection() {
    assertThat(of(PolicyLimits.MAX_CHANGES - 1).protectedBy(List.of()).policy().isProtected())
        .isTrue();
    assertThatThrownBy(() -> of(PolicyLimits.MAX_CHANGES).protectedBy(List.of()))
        .hasMessageContainingAll("at most 63 resources, not 64", "join with a token");
  }
}
