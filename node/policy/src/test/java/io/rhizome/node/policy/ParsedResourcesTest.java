// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ParsedResourcesTest {
  private final List<String> parsed = new ArrayList<>();
  private final ParsedResources<Integer> sites =
      new ParsedResources<>(
          "Site",
          resource -> {
            parsed.add(resource.key().name());
            return Integer.valueOf(resource.body());
          });

  @Test
  void parsesOnlyChangedResourcesOfItsKind() {
    Resource route = resource("Route", "r", "{}");
    Resource unchanged = resource("Site", "a", "1");

    assertThat(sites.of(policy(route, unchanged, resource("Site", "b", "2"))))
        .containsExactly(entry("a", 1), entry("b", 2));
    assertThat(sites.of(policy(route, unchanged, resource("Site", "b", "3"))))
        .containsExactly(entry("a", 1), entry("b", 3));
    assertThat(parsed).containsExactly("a", "b", "b");
  }

  @Test
  void forgetsDeletedResources() {
    PolicySnapshot policy = policy(resource("Site", "a", "1"));

    assertThat(sites.of(policy)).hasSize(1);
    assertThat(sites.of(PolicySnapshot.EMPTY)).isEmpty();
    assertThat(sites.of(policy)).hasSize(1);
    assertThat(parsed).containsExactly("a", "a");
  }

  private static Resource resource(String kind, String name, String body) {
    return new Resource(new ResourceKey(kind, name), 1, body, "author", 0);
  }

  private static PolicySnapshot policy(Resource... resources) {
    SortedMap<ResourceKey, Resource> byKey = new TreeMap<>();
    for (Resource resource : resources) {
      byKey.put(resource.key(), resource);
    }
    return new PolicySnapshot(1, byKey);
  }
}
