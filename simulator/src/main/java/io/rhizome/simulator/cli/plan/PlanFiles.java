// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import com.fasterxml.jackson.databind.node.TextNode;
import io.rhizome.simulator.cli.input.PlaceFile.Place;
import io.rhizome.simulator.plan.SiteProblem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Writes the files of a plan.
 *
 * @param names the site name of each candidate
 * @param sites the chosen candidates
 */
record PlanFiles(PlanInput input, SiteProblem problem, List<String> names, BitSet sites) {
  /** Writes the files, and returns a message that says how to use them. */
  String write(Path directory) throws IOException {
    Files.createDirectories(directory);
    Path documents = directory.resolve("sites.yaml");
    Files.writeString(
        documents, sites.stream().mapToObj(this::document).collect(Collectors.joining("---\n")));
    return "to apply the sites: rhizome apply -f " + documents;
  }

  private String document(int site) {
    Place place = input.candidates().get(site);
    String zone = place.zone().isEmpty() ? "" : "  residencyZone: " + quoted(place.zone()) + "\n";
    String region = place.zone().isEmpty() ? names.get(site) : place.zone();
    return "kind: Site\nname: %s\nspec:\n  tier: %s\n  region: %s\n%s  pricePerHour: %s\n"
        .formatted(
            quoted(names.get(site)),
            quoted(place.tier().isEmpty() ? "edge" : place.tier()),
            quoted(place.region().isEmpty() ? region : place.region()),
            zone,
            PlanReport.number(place.amount()));
  }

  /** Returns a JSON string, which YAML reads as the same text. */
  private static String quoted(String text) {
    return TextNode.valueOf(text).toString();
  }
}
