// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Three nodes as {@code init --sites berlin:eu,paris:eu,boston:us} makes them. Paris is away. */
final class TestFleet {
  static final List<FleetNode> NODES =
      List.of(
          node(1, "berlin", "eu", true, "m", 1),
          node(2, "paris", "eu", false, "m", 2),
          node(3, "boston", "us", true, "m", 1));

  private TestFleet() {}

  static FleetNode node(
      int number, String site, String region, boolean present, String model, long version) {
    return new FleetNode(
        NodeId.ofPublicKey(new byte[] {(byte) number}).toString(),
        present,
        Map.of("name", "node-" + number, "site", site, "region", region),
        List.of(new Residency(model, version, "", Residency.State.READY)));
  }

  /** Reads documents such as {@code Route r models: m & Tenant t rate: 1}. */
  static List<ResourceDocument> documents(String text) {
    return Arrays.stream(text.split(" & ", -1))
        .filter(document -> !document.isEmpty())
        .map(document ->
            "{kind: %s, name: %s, spec: {%s}}".formatted((Object[]) document.split(" ", 3)))
        .map(yaml -> ResourceYaml.parse("test", yaml).get(0))
        .toList();
  }

  static PolicySnapshot policy(String text) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    documents(text)
        .forEach(one -> resources.put(one.key(), new Resource(one.key(), 1, one.body(), "op", 0)));
    return new PolicySnapshot(1, resources);
  }
}
