// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SitePatternsTest {
  private final SortedMap<ResourceKey, Resource> resources = new TreeMap<>();

  private void put(String kind, String name, String body) {
    ResourceKey key = new ResourceKey(kind, name);
    resources.put(
        key, new Resource(key, resources.size() + 1L, body.replace('\'', '"'), "operator", 0));
  }

  private void enroll(String site) {
    put("Node", "at-" + site, "{'labels':{'site':'" + site + "'}}");
  }

  @Test
  void aSiteGetsItsOwnDocumentOrThatOfTheLongestPattern() {
    List.of("hq", "ship-1", "ship-2", "ship-big-1").forEach(this::enroll);
    put("Site", "all", "{'region':'sea','sites':'ship-*'}");
    put("Site", "big", "{'region':'deep','sites':'ship-big-*'}");
    put("Site", "ship-2", "{'region':'dock'}");

    Map<String, String> regions = new TreeMap<>();
    SitePatterns.expand(new PolicySnapshot(9, resources))
        .resources()
        .forEach((key, site) ->
            regions.put(key.name(), CanonicalJson.read(site.body()).path("region").asText()));

    assertThat(regions).isEqualTo(Map.of("ship-1", "sea", "ship-2", "dock", "ship-big-1", "deep"));
  }

  @Test
  void aSiteThatJoinsLaterIsNotEnrolledAtAnEarlierVersion() {
    List.of("early", "late").forEach(this::enroll);

    assertThat(SitePatterns.enrolledSites(new PolicySnapshot(2, resources), 1))
        .containsExactly("early");
  }
}
