// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RequestIdsTest {
  private final Random random = new Random(1);

  @Test
  void anIdNamesTheNodeThatMadeIt() {
    for (byte key = 0; key < 100; key++) {
      NodeId node = NodeId.ofPublicKey(new byte[] {key});
      String id = new RequestIds(node, () -> random).of(null);

      assertThat(RequestIds.entryOf(id)).contains(node.toString().substring(0, 8));
    }
  }

  @Test
  void keepsAClientsIdUnlessItIsLongOrHasSpecialCharacters() {
    RequestIds ids = new RequestIds(NodeId.ofPublicKey(new byte[] {1}), () -> random);

    assertThat(ids.of("order-17:a")).isEqualTo("order-17:a");
    assertThat(RequestIds.entryOf("order-17:a")).isEmpty();
    for (String unusable : new String[] {"", "a b", "$(ls)", "--json", "a".repeat(129)}) {
      assertThat(ids.of(unusable)).startsWith("req_");
    }
  }
}
