// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TokenSeedsTest {
  private static NodeInfo node(String address, boolean dialsOutOnly) {
    return NodeInfo.newBuilder()
        .setStatus("ALIVE")
        .setMeshAddress(address + ":7700")
        .addAllRelays(dialsOutOnly ? List.of("relay") : List.of())
        .build();
  }

  private static Optional<String> limit(NodeInfo... nodes) {
    return TokenSeeds.choose(List.of(nodes)).limit();
  }

  @Test
  void putsReachableNodesFirstEvenBeforeTheNodeThatWasAsked() {
    NodeInfo asked = node("192.168.1.2", true).toBuilder().setSelf(true).build();
    NodeInfo local = node("127.0.0.1", false);
    NodeInfo open = node("a.example", false);

    assertThat(TokenSeeds.choose(List.of(local, asked, open)).nodes())
        .containsExactly(open, asked, local);
    assertThat(limit(local, asked, open)).isEmpty();
    assertThat(TokenSeeds.choose(List.of(open, open, open, open, open, asked)).nodes())
        .containsExactly(open, open, open, open, asked);
  }

  @Test
  void saysWhichMachinesCanUseTheToken() {
    assertThat(limit(node("[::1]", false)).orElseThrow()).contains("only on their machine");
    assertThat(limit(node("10.0.0.1", false)).orElseThrow()).contains("only in their network");
    assertThat(limit(node("198.18.0.1", true)).orElseThrow()).contains("only in their sites");
  }
}
