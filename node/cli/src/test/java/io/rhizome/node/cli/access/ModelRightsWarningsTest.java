// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.NodeRights;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The office has digits, and the shop stores secret. */
final class ModelRightsWarningsTest {
  @Test
  void namesAnUnknownModelAndTheExcludedOnesThatAreStillStored() {
    assertThat(warnings("digts"))
        .satisfiesExactly(
            unknown -> assertThat(unknown).contains("'digts' matches no model", "mean 'digits'"),
            stored ->
                assertThat(stored)
                    .contains("shop still stores secret", "model rm MODEL --on shop"));
  }

  @Test
  void isSilentIfEveryNameMatchesAndNothingStoredIsExcluded() {
    assertThat(warnings("dig*", "secret")).isEmpty();
  }

  private static List<String> warnings(String... models) {
    NodeInfo office =
        NodeInfo.newBuilder().addModels(ModelHeld.newBuilder().setName("digits")).build();
    NodeInfo shop =
        NodeInfo.newBuilder().setNodeId("s".repeat(52)).putLabels("name", "shop").build();
    ModelSignature secret = ModelSignature.newBuilder().setName("secret").build();
    return ModelRightsWarnings.of(
        new NodeRights(NodeRights.Vote.NO, List.of(), List.of(models)),
        List.of(office, shop),
        new MeshSignatures(Map.of(shop, List.of(secret)), new TreeMap<>()));
  }
}
