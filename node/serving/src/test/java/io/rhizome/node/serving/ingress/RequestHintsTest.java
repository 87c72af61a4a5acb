// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.protocol.MalformedException;
import io.rhizome.scheduler.Priority;
import org.junit.jupiter.api.Test;

final class RequestHintsTest {
  @Test
  void defaultsToStandardPriorityWithoutAffinity() throws Exception {
    assertThat(RequestHints.of(null, null)).isEqualTo(new RequestHints(Priority.STANDARD, ""));
  }

  @Test
  void readsTheClassAndTheKey() throws Exception {
    assertThat(RequestHints.of("batch", "session-1"))
        .isEqualTo(new RequestHints(Priority.BATCH, "session-1"));
  }

  @Test
  void anInvalidHeaderErrorListsTheAllowedValues() {
    assertThatThrownBy(() -> RequestHints.of("urgent", null))
        .isInstanceOf(MalformedException.class)
        .hasMessage("rhizome-class must be one of [interactive, standard, batch]");
    assertThatThrownBy(() -> RequestHints.of(null, "x".repeat(129)))
        .hasMessageContaining("rhizome-affinity has 129 characters");
  }
}
