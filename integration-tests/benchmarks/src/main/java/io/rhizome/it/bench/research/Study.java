// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.research;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The summaries that one {@code rhizome sim run} with ten seeds prints, in the order of its
 * variants.
 */
record Study(List<JsonNode> variants) {
  private static final Duration LIMIT = Duration.ofMinutes(30);

  /** Runs the command whose arguments, separated by spaces, the page on benchmarks prints. */
  static Study run(Checkout checkout, Scale scale, String arguments)
      throws IOException, InterruptedException {
    return run(checkout, scale.seed(), scale.of(10, 2), arguments);
  }

  /** The same with any number of seeds. */
  static Study run(Checkout checkout, long firstSeed, int seeds, String arguments)
      throws IOException, InterruptedException {
    String line =
        "sim run %s --seeds %d..%d".formatted(arguments, firstSeed, firstSeed + seeds - 1);
    System.out.println("  rhizome " + line);
    List<String> words = new ArrayList<>(List.of(checkout.launcher().toString()));
    words.addAll(List.of((line + " --threads 2 --json").split(" ", -1)));
    List<JsonNode> variants = new ArrayList<>();
    for (String text :
        Command.run(checkout.root(), LIMIT, words).orThrow().out().lines().toList()) {
      JsonNode object = new JsonMapper().readTree(text);
      if (object.has("seeds")) {
        variants.add(object);
      }
    }
    return new Study(variants);
  }

  double mean(int variant, String measure) {
    return variants.get(variant).path(measure).path("mean").asDouble(Double.NaN);
  }

  /** Returns the means and the halves of the intervals of some measures, for each variant. */
  Readings readings(String... measures) {
    Readings readings = new Readings();
    for (JsonNode variant : variants) {
      String router = variant.path("policy").asText();
      StringBuilder name =
          new StringBuilder(router.isEmpty() ? variant.path("scenario").asText() : router);
      variant
          .path("sweep")
          .properties()
          .forEach(field ->
              name.append(' ')
                  .append(field.getKey())
                  .append('=')
                  .append(field.getValue().asText()));
      for (String measure : measures) {
        String key = name + ": " + measure;
        readings.with(key, variant.path(measure).path("mean").asDouble(Double.NaN));
        readings.with(key + "_half", variant.path(measure).path("half").asDouble(Double.NaN));
      }
    }
    return readings;
  }
}
