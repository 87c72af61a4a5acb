// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class NodeIdTextTest {
  /** The SHA-256 of "abc", from Python's {@code base64.b32encode}. */
  private static final String TEXT = "xj4bnp4pahh6uqkbidpf3lrceoyagyndsylxvhfucd7wd4qacwwq";

  @Test
  void theTextOfAnIdNeverChanges() {
    NodeId id = NodeId.ofPublicKey(new byte[] {'a', 'b', 'c'});

    assertThat(id).hasToString(TEXT).isEqualTo(NodeId.parse(TEXT));
  }

  @Test
  void anIdHasOnlyOneText() {
    String start = TEXT.substring(0, 51);
    for (String other :
        List.of(start, TEXT + "====", start + "r", start + "1", TEXT.toUpperCase(Locale.ROOT))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> NodeId.parse(other))
          .withMessageContaining(other);
    }
  }
}
