// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.v1.PipelineInfo;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PipelineViewsTest {
  @Test
  void aStartingNodeListsThePipelinesOfPolicy() {
    ResourceKey key = new ResourceKey("Pipeline", "door");
    Resource door = new Resource(key, 1, "{\"steps\":[{\"model\":\"m\"}]}", "operator:a", 0);
    PolicySnapshot policy = new PolicySnapshot(1, new TreeMap<>(Map.of(key, door)));

    PipelineInfo listed = PipelineViews.listUnstarted(policy).getPipelines(0);

    assertThat(listed.getName()).isEqualTo("door");
    assertThat(listed.getFaults(0)).contains("still starting");
  }
}
