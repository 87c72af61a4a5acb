// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.NodeInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RevocationEffectsTest {
  private static final List<NodeInfo> NODES =
      List.of(node("a", "ALIVE"), node("b", "ALIVE"), node("c", "DEAD"));

  @Test
  void warnsOnlyIfTheRevocationOfAVoterLeavesNoMajority() {
    assertThat(warning("a", "a")).contains("frozen until `rhizome policy recover`");
    assertThat(warning("a", "a", "b", "c")).contains("frozen until the absent ones return");
    assertThat(warning("c", "a", "b", "c")).isEmpty();
    assertThat(warning("b", "a")).isEmpty();
  }

  private static String warning(String revoked, String... voters) {
    return RevocationEffects.ofVote(revoked, List.of(voters), NODES).orElse("");
  }

  private static NodeInfo node(String id, String status) {
    return NodeInfo.newBuilder().setNodeId(id).setStatus(status).build();
  }
}
