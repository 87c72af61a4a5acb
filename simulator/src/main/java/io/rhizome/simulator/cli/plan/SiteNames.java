// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import io.rhizome.simulator.cli.input.PlaceFile.Place;
import java.text.Normalizer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Turns the names of places into distinct names that policy accepts for sites. */
final class SiteNames {
  private static final int MAX_CHARACTERS = 56;

  private SiteNames() {}

  /** Returns one name for each place: "São Paulo" becomes Sao-Paulo, a second one Sao-Paulo-2. */
  static List<String> of(List<Place> places) {
    Set<String> names = new LinkedHashSet<>();
    for (Place place : places) {
      String plain =
          Normalizer.normalize(place.name(), Normalizer.Form.NFKD)
              .replaceAll("\\p{M}", "")
              .replaceAll("[^A-Za-z0-9._-]+", "-")
              .replaceAll("^[.-]+|-+$", "");
      String base =
          plain.isEmpty() ? "site" : plain.substring(0, Math.min(MAX_CHARACTERS, plain.length()));
      String name = base;
      for (int number = 2; !names.add(name); number++) {
        name = base + "-" + number;
      }
    }
    return List.copyOf(names);
  }
}
