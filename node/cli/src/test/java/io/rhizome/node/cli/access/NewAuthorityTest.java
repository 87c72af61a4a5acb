// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.options.NodeAnswer;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewAuthorityTest {
  private static final NodeInfo NODE =
      NodeInfo.newBuilder()
          .setNodeId("a".repeat(52))
          .setApiAddress("claimed.example:8001")
          .setMeshAddress("10.0.0.1:7700")
          .build();

  @TempDir Path dir;
  private final StringWriter err = new StringWriter();

  private MeshAuthority replace(boolean upgraded) throws IOException {
    Files.deleteIfExists(dir.resolve(MeshAuthority.KEY_FILE));
    StatusResponse status =
        StatusResponse.newBuilder().setTakesConstrainedAuthority(upgraded).build();
    return new NewAuthority(dir, List.of("new.example"), new PrintWriter(err))
        .create(PolicySnapshot.EMPTY, List.of(new NodeAnswer<>(NODE, status, "")));
  }

  @Test
  void keepsTheFormerScopeAndTakesNoNameOnANodesWord() throws IOException {
    var unused = MeshAuthority.create(dir, NameScope.of(List.of("old.example")));

    assertThat(replace(true).scope().orElseThrow().named())
        .containsExactlyInAnyOrder("old.example", "new.example");
  }

  @Test
  void followsAnAuthorityWithoutAScopeWithTheHostsInUseAndListsThem() throws IOException {
    var unused = MeshAuthority.loadOrCreate(dir);

    assertThat(replace(true).scope().orElseThrow().named())
        .containsExactlyInAnyOrder("claimed.example", "new.example");
    assertThat(err.toString()).contains("claimed.example");
  }

  @Test
  void hasNoScopeWhileANodeOfAnEarlierReleaseIsUp() throws IOException {
    assertThat(replace(false).scope()).isEmpty();
    assertThat(err.toString()).contains("earlier release", "any name");
  }
}
