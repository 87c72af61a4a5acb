// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import static io.rhizome.node.core.mesh.RelayViews.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutdatedNodesTest {
  @Test
  void namesTheNodeAndItsUpgrade() {
    assertThat(OutdatedNodes.problems(List.of(member(1, "ship"))))
        .singleElement()
        .returns("node-outdated", Problem::kind)
        .returns("ship", Problem::site)
        .extracting(Problem::remedy)
        .asString()
        .contains("install this release");
  }
}
