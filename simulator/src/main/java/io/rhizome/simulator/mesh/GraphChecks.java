// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.mesh.UnknownNameException.Source;
import io.rhizome.simulator.scenario.GraphSetup;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.SiteSetup;
import io.rhizome.text.Excerpt;
import io.rhizome.text.Suggestions;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.stream.Stream;

/** Refuses a link whose site nothing declares, so that a typing error makes no site. */
final class GraphChecks {
  private GraphChecks() {}

  /**
   * Throws {@link IllegalArgumentException}, whose message starts with the field.
   *
   * <p>A shape and the graph's files declare their sites, and {@code sites} may add others. The
   * listed links declare theirs only if nothing else does. A plain name in {@code sites} describes
   * nothing, so a list that has one is meant to name all sites.
   */
  static void check(MeshScenario scenario, MeshInputs inputs) {
    GraphSetup graph = scenario.graph();
    if (graph == null) {
      return;
    }
    Set<String> declared = new LinkedHashSet<>(graph.sitesOfShape());
    Stream.concat(scenario.sites().stream(), inputs.places().stream())
        .forEach(site -> declared.add(site.name()));
    boolean complete =
        graph.shape() == null
            && scenario.sites().stream()
                .anyMatch(site -> site.equals(SiteSetup.named(site.name())));
    if (complete) {
      inputs
          .graph()
          .names()
          .forEach(name -> requireDeclared("graph", Source.GRAPH_FILE, name, declared));
    }
    declared.addAll(inputs.graph().names());
    if (complete || graph.shape() != null || !inputs.graph().names().isEmpty()) {
      for (int i = 0; i < graph.links().size(); i++) {
        for (String name : graph.links().get(i).between()) {
          requireDeclared("graph.links[" + i + "].between", Source.SCENARIO, name, declared);
        }
      }
    }
  }

  private static void requireDeclared(
      String field, Source source, String name, Set<String> declared) {
    if (!declared.contains(name)) {
      throw new UnknownNameException(
          name,
          source,
          "%s: nothing declares the site %s; %sif it is a further site, add it to sites"
              .formatted(
                  field,
                  Excerpt.of(name),
                  Suggestions.of(name, declared)
                      .map(near -> "write " + Excerpt.of(near) + " if you meant that; ")
                      .orElse("")));
    }
  }
}
