// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SiteCopiesTest {
  private static NodeId id(String name) {
    return NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void aSiteIsShortOnlyIfANodeInReachCouldTakeACopy() {
    Map<NodeId, Map<String, String>> allowed =
        Stream.of("a1", "a2", "b1", "c1", "c2", "c3")
            .collect(
                Collectors.toMap(SiteCopiesTest::id, name -> Map.of("site", name.substring(0, 1))));
    PlacementRule twoEach = PlacementRule.of(new Quota(labels -> true, 2, 9).withPerSite(true));

    SiteCopies copies =
        SiteCopies.of(twoEach, allowed, Set.of(id("a1"), id("b1"), id("c1"), id("c2"), id("c3")));

    assertThat(copies).isEqualTo(new SiteCopies(5, List.of("a")));
  }
}
