// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.resources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.scheduler.Place;
import java.util.Map;

/** Reads the locations of nodes. */
public final class Places {
  private Places() {}

  /** The location that a {@code Site} document describes. */
  public static Place ofSite(String name, JsonNode spec) {
    return new Place(
            spec.path("region").asText(""),
            name,
            spec.path("tier").asText(""),
            spec.path("residencyZone").asText(""),
            spec.path("securityLevel").asInt(0))
        .withEnergyWeight(spec.path("energyWeight").asDouble(Place.NO_ENERGY_WEIGHT));
  }

  /** The location of a node whose site has no document. Labels give it no zone. */
  public static Place ofLabels(Map<String, String> labels) {
    return new Place(
        labels.getOrDefault("region", ""),
        labels.getOrDefault("site", ""),
        labels.getOrDefault("tier", ""),
        "",
        0);
  }
}
