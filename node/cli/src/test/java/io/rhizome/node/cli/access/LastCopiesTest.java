// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class LastCopiesTest {
  private static final ModelHeld DIGITS =
      ModelHeld.newBuilder()
          .setName("digits")
          .setVersion(1)
          .setManifestId("ab")
          .setState("READY")
          .build();

  private static NodeInfo.Builder holder(String id) {
    return NodeInfo.newBuilder().setNodeId(id).setStatus("ALIVE").addModels(DIGITS);
  }

  @Test
  void aDrainedHolderReplacesNoCopy() {
    NodeInfo leaving = holder("a").putLabels("drained", "retiring").build();
    NodeInfo staying = holder("b").build();
    NodeInfo alsoLeaving = holder("b").putLabels("drained", "retiring").build();

    assertThat(new LastCopies(leaving, List.of(leaving, staying)).held()).isEmpty();
    LastCopies last = new LastCopies(leaving, List.of(leaving, alsoLeaving));
    assertThat(last.held()).containsExactly(DIGITS);
    assertThat(last.served()).containsExactly(DIGITS);
    assertThat(last.heirs(DIGITS)).isEmpty();
  }

  @Test
  void aNodeWithNarrowerRightsReplacesNoCopy() {
    NodeInfo leaving = holder("a").build();
    NodeInfo ofOneTenant = holder("b").putLabels("rhizome.tenants", "bridge").build();
    NodeInfo ofOtherModels = holder("c").clearModels().putLabels("rhizome.models", "yolo").build();

    LastCopies last = new LastCopies(leaving, List.of(leaving, ofOneTenant, ofOtherModels));
    assertThat(last.served()).containsExactly(DIGITS);
    assertThat(last.heirs(DIGITS)).isEmpty();
    assertThat(new LastCopies(ofOneTenant, List.of(leaving, ofOneTenant)).held()).isEmpty();
  }
}
