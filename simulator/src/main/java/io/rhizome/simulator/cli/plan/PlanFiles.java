// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import com.fasterxml.jackson.databind.node.TextNode;
import io.rhizome.simulator.cli.input.PlaceFile.Place;
import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.plan.SiteProblem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.ToDoubleBiFunction;
import java.util.stream.Collectors;

/**
 * Writes the files of a plan.
 *
 * @param names the site name of each candidate
 * @param sites the chosen candidates
 */
record PlanFiles(PlanInput input, SiteProblem problem, List<String> names, BitSet sites) {
  private static final String ROUND_TRIPS = "round-trips.csv";
  private static final String DOCUMENTS = "sites.yaml";
  private static final String SCENARIO = "scenario.yaml";

  /** The files that a plan may write. */
  static final List<String> ALL = List.of(DOCUMENTS, SCENARIO, ROUND_TRIPS);

  /** Writes the files, and says how to use them. {@code say} takes one line at a time. */
  void write(Path directory, Consumer<String> say) throws IOException {
    Files.createDirectories(directory);
    Path documents = directory.resolve(DOCUMENTS);
    Files.writeString(
        documents, sites.stream().mapToObj(this::document).collect(Collectors.joining("---\n")));
    Path scenario = directory.resolve(SCENARIO);
    LatencyMatrix matrix = sites.cardinality() > 1 ? input.matrix() : null;
    boolean measured = matrix != null && coversAllPairs(matrix::roundTripMillis);
    Files.writeString(scenario, scenario(measured));
    if (measured) {
      Files.writeString(directory.resolve(ROUND_TRIPS), roundTrips());
    }
    if (matrix != null && !coversAllPairs(matrix::measuredMillis)) {
      say.accept(
          "warning: --latencies lacks round trips between the chosen sites, so the scenario %s; add them"
              .formatted(
                  measured ? "takes the shortest detours" : "uses positions, or else a default"));
    }
    say.accept("to apply the sites: rhizome apply -f " + documents);
    say.accept("to simulate them: rhizome sim run " + scenario);
  }

  /** Returns a mesh with a node at each site, where the demand that is nearest to it enters. */
  private String scenario(boolean measured) {
    double[] percents = new double[problem.candidates()];
    for (int place = 0; place < problem.places(); place++) {
      int nearest = problem.nearest(sites, place);
      if (nearest >= 0) {
        percents[nearest] += 100 * problem.share(place);
      }
    }
    return "kind: mesh\nname: plan\npolicy: sites.yaml\n"
        + (measured ? "latencies: {file: " + ROUND_TRIPS + ", unit: ms}\n" : "")
        + sites.stream()
            .mapToObj(site -> siteLine(site, percents[site]))
            .collect(Collectors.joining("", "sites:\n", ""))
        + "models:\n  - {name: model, service: 20ms}\nworkload: {rate: 10}\n";
  }

  private String siteLine(int site, double users) {
    Place place = input.candidates().get(site);
    Position at = place.position();
    return String.format(
        Locale.ROOT,
        "  - {name: %s, tier: %s, users: %.4f%s}\n",
        quoted(names.get(site)),
        quoted(tier(place)),
        users,
        at == null ? "" : ", at: [" + at.latitude() + ", " + at.longitude() + "]");
  }

  /** Returns false if {@code millis} is NaN for some two of the sites. */
  private boolean coversAllPairs(ToDoubleBiFunction<String, String> millis) {
    List<String> chosen =
        sites.stream().mapToObj(site -> input.candidates().get(site).name()).toList();
    return chosen.stream()
        .flatMapToDouble(
            one -> chosen.stream().mapToDouble(other -> millis.applyAsDouble(one, other)))
        .noneMatch(Double::isNaN);
  }

  private String roundTrips() {
    StringBuilder table = new StringBuilder("from,to,rtt_ms\n");
    for (int one : sites.stream().toArray()) {
      for (int other : sites.get(0, one).stream().toArray()) {
        double millis =
            input.roundTripMillis(input.candidates().get(one), input.candidates().get(other));
        // A round trip of 0 would be read as a gap.
        table.append(
            String.format(
                Locale.ROOT,
                "%s,%s,%.2f\n",
                names.get(one),
                names.get(other),
                Math.max(0.01, millis)));
      }
    }
    return table.toString();
  }

  private static String tier(Place place) {
    return place.tier().isEmpty() ? "edge" : place.tier();
  }

  private String document(int site) {
    Place place = input.candidates().get(site);
    String zone = place.zone().isEmpty() ? "" : "  residencyZone: " + quoted(place.zone()) + "\n";
    String region = place.zone().isEmpty() ? names.get(site) : place.zone();
    return "kind: Site\nname: %s\nspec:\n  tier: %s\n  region: %s\n%s  pricePerHour: %s\n"
        .formatted(
            quoted(names.get(site)),
            quoted(tier(place)),
            quoted(place.region().isEmpty() ? region : place.region()),
            zone,
            PlanReport.number(place.amount()));
  }

  /** Returns a JSON string, which YAML reads as the same text. */
  private static String quoted(String text) {
    return TextNode.valueOf(text).toString();
  }
}
