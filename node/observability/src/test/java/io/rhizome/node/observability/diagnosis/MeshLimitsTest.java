// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class MeshLimitsTest {
  private static List<String> problems(int nodes, int certificates) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (int i = 0; i < nodes + certificates; i++) {
      ResourceKey key = new ResourceKey(i < nodes ? "Node" : "Certificate", "n" + i);
      resources.put(key, new Resource(key, 1, "x".repeat(i < nodes ? 300 : 2_700), "operator", 0));
    }
    return new MeshLimits()
        .problems(new PolicyImage(new PolicySnapshot(1, resources), List.of())).stream()
            .map(problem -> problem.severity().label() + " " + problem.subject())
            .toList();
  }

  @Test
  void fiveThousandNodesFitWithTheCertificatesThatPolicyKeeps() {
    assertThat(problems(5_000, 512)).isEmpty();
  }

  @Test
  void eachLimitIsAProblemBeforeItIsReached() {
    assertThat(problems(2_300, 2_300)).containsExactly("warning policy-bytes");
    assertThat(problems(7_900, 512)).containsExactly("critical nodes", "warning policy-resources");
  }
}
