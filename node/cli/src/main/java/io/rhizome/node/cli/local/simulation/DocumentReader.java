// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.simulator.mesh.SimulatedPolicy;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Reads the policy documents of a mesh scenario, with the checks of {@code rhizome apply}. */
public final class DocumentReader implements SimulatedPolicy.Reader {
  private static final List<String> SIMULATED_KINDS =
      List.of(Kind.SITE.text(), Kind.ROUTE.text(), Kind.PLACEMENT.text());

  /** Called by the service loader. */
  public DocumentReader() {}

  @Override
  public SimulatedPolicy read(List<SimulatedPolicy.Text> files, Consumer<String> warn) {
    List<ResourceDocument> documents =
        files.stream()
            .flatMap(text -> ResourceYaml.parse(text.file(), text.yaml()).stream())
            .toList();
    ResourceDocument.requireDistinct(documents);
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (ResourceDocument document : documents) {
      if (SIMULATED_KINDS.contains(document.key().kind())) {
        resources.put(document.key(), new Resource(document.key(), 1, document.body(), "", 0));
      } else {
        warn.accept(
            "warning: %s%s has no effect in the simulator"
                .formatted(document.where(), document.key()));
      }
    }
    return new FixedPolicy(new PolicySnapshot(1, resources), documents);
  }
}
