// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the rules of a {@code Route} that no place meets, and the loaded copies that it forbids.
 */
final class RouteWarnings {
  private RouteWarnings() {}

  static List<String> of(JsonNode spec, Fleet fleet) {
    String pattern = spec.path("models").asText();
    List<String> warnings = new ArrayList<>();
    fleet.unknownModel("spec.models", pattern).forEach(warnings::add);
    for (String zone : Places.rulesOf(spec).zones()) {
      Fleet.unknown(
              "spec.residencyZones: no site has the zone", zone, fleet.places().map(Place::zone))
          .forEach(warning -> warnings.add(warning + zoneRemedy(zone, fleet)));
    }
    List<String> tiers = new ArrayList<>(Fleet.texts(spec.path("tiers")));
    tiers.addAll(spec.path("latencyBounds").findValuesAsText("tier"));
    for (String tier : tiers) {
      Fleet.unknown("no site has the tier", tier, fleet.places().map(Place::tier))
          .forEach(warnings::add);
    }
    RouteRules own = Places.rulesOf(spec);
    if (own.equals(RouteRules.NONE)) {
      return warnings;
    }
    RouteRules all = own.and(fleet.rulesFor(List.of(pattern)));
    if (fleet.places().allMatch(place -> all.checkRun(place) != null)) {
      FleetNode first = fleet.nodes.get(0);
      warnings.add(
          "no node may run '%s', so its requests are refused and its copies have nowhere to go; on %s, %s"
              .formatted(pattern, first.name(), all.checkRun(fleet.place(first))));
    } else {
      fleet
          .namesLike(pattern)
          .distinct()
          .flatMap(name -> forbiddenCopies(name, own, !spec.has("tenants"), fleet).stream())
          .forEach(warnings::add);
      fleet
          .stepsOfPipelinesLike(pattern)
          .flatMap(step -> forbiddenCopies(step, own, false, fleet).stream())
          .forEach(warning -> warnings.add("as the route of a pipeline's steps, " + warning));
    }
    return warnings;
  }

  private static String zoneRemedy(String zone, Fleet fleet) {
    return fleet.places().anyMatch(place -> place.region().equals(zone))
        ? " (it is only a region, as `mesh init --sites SITE:REGION` sets it; set residencyZone in each Site document)"
        : " (residencyZone in a Site document sets one)";
  }

  /** A tenant's route or an alias's route leaves copies to other requests, so it needs only one. */
  private static Optional<String> forbiddenCopies(
      String name, RouteRules rules, boolean forAllTenants, Fleet fleet) {
    String model = fleet.modelOf(name);
    // An engine has a site of its own, which the node's labels do not tell.
    List<FleetNode> holders =
        fleet.models.copiesOf(model).stream()
            .filter(copy -> copy.isServed() && !EngineResidency.isEngineModel(copy.held()))
            .map(FleetModels.Copy::node)
            .distinct()
            .toList();
    List<String> forbidden =
        holders.stream()
            .filter(node -> rules.checkRun(fleet.place(node)) != null)
            .map(FleetNode::name)
            .toList();
    if (forbidden.isEmpty()) {
      return Optional.empty();
    }
    if (forbidden.size() == holders.size()) {
      return Optional.of(
          "it forbids every loaded copy of '%s', on %s; requests are refused until an allowed node loads it"
              .formatted(name, Fleet.some(forbidden)));
    }
    return forAllTenants && model.equals(name)
        ? Optional.of(
            "it forbids the copies of '%s' on %s, which get no requests; unload them with: `rhizome model unload %s --on NODE`"
                .formatted(name, Fleet.some(forbidden), name))
        : Optional.empty();
  }
}
