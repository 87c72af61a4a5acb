// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import java.util.List;
import java.util.Map;

/** Reads the locations of nodes. */
public final class Places {
  /** The label by which a node reports that its data lies on an encrypted device. */
  public static final String ENCRYPTED_LABEL = "rhizome.encrypted";

  /**
   * The prefix of a route's zones that requires an encrypted device. Older releases would ignore a
   * new field. They take this for an unknown zone, and so refuse the route's requests.
   */
  public static final String ENCRYPTED_ZONE = "encrypted:";

  private Places() {}

  /** Returns whether a node's advertised labels report an encrypted device. */
  public static boolean isEncrypted(Map<String, String> labels) {
    return "true".equals(labels.get(ENCRYPTED_LABEL));
  }

  /** The rules of a {@code Route} document that depend only on a node's location. */
  public static RouteRules rulesOf(JsonNode route) {
    List<String> written =
        route.path("residencyZones").valueStream().map(JsonNode::asText).toList();
    List<String> zones =
        written.contains(ENCRYPTED_ZONE + "*")
            ? List.of()
            : written.stream()
                .map(zone ->
                    zone.startsWith(ENCRYPTED_ZONE)
                        ? zone.substring(ENCRYPTED_ZONE.length())
                        : zone)
                .toList();
    return new RouteRules(
            zones,
            route.path("tiers").valueStream().map(JsonNode::asText).toList(),
            route.path("minSecurityLevel").asInt(0))
        .requiringEncryption(!zones.equals(written));
  }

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
