// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class PairKeysTest {
  private static byte[] repeat(String hex, int times) {
    return HexFormat.of().parseHex(hex.repeat(times));
  }

  /** The key is from RFC 5869 with Python's {@code hmac}. Other releases must derive the same. */
  @Test
  void theKeyOfAPairNeverChanges() {
    NodeId sender = NodeId.of(repeat("01", NodeId.BYTES));
    NodeId receiver = NodeId.of(repeat("02", NodeId.BYTES));
    byte[] boot = repeat("03", 16);
    byte[] secret =
        HexFormat.of().parseHex("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f");
    PairKeys keys = new PairKeys(new FakeAuthority(1), "example", sender, boot);

    assertThat(HexFormat.of().formatHex(keys.derive(secret, sender, receiver, boot).getEncoded()))
        .isEqualTo("4e882e1eaf30d03aaa894ff2d6de3b6a7031b0b5e9badfa009cbee243f5ce622");
  }
}
