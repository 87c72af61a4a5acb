// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.PlacementSpec;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.scheduler.Place;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Finds what is valid in documents, but cannot work as meant in this mesh. A warning never stops a
 * change, because nodes and models may come later. A new kind adds its case to {@link #check}.
 */
public final class ApplyWarnings {
  private static final int MAX_WARNINGS = 100;

  /** Bounds the time that a change takes in a mesh with thousands of documents. */
  private static final int MAX_RECHECKED = 500;

  private ApplyWarnings() {}

  /**
   * Returns the warnings for the documents, and then those that they cause in stored documents, as
   * when a Site leaves the zone that a Route needs.
   *
   * @param policy the policy before the change
   * @param nodes all enrolled nodes; if they are unknown, an empty list leaves out the checks
   */
  public static List<String> of(
      List<ResourceDocument> documents, PolicySnapshot policy, List<FleetNode> nodes) {
    Map<ResourceKey, JsonNode> specs = new TreeMap<>();
    policy
        .resources()
        .forEach((key, resource) -> {
          if (Kind.of(key.kind()).isPresent()) {
            specs.put(key, CanonicalJson.read(resource.body()));
          }
        });
    FleetModels models = new FleetModels(nodes);
    Fleet before = new Fleet(nodes, models, specs);
    Set<ResourceKey> others = new TreeSet<>(specs.keySet());
    documents.forEach(document -> {
      specs.put(document.key(), CanonicalJson.read(document.body()));
      others.remove(document.key());
    });
    Fleet after = new Fleet(nodes, models, specs);
    Stream<String> own =
        documents.stream()
            .flatMap(document ->
                Stream.of(
                    restart(document, policy).stream(), check(document.key(), after).stream()))
            .flatMap(warnings -> warnings);
    Stream<String> caused =
        others.stream().limit(MAX_RECHECKED).flatMap(key -> newWarnings(key, before, after));
    return Stream.concat(own, caused).distinct().limit(MAX_WARNINGS).toList();
  }

  private static Stream<String> newWarnings(ResourceKey key, Fleet before, Fleet after) {
    List<String> known = check(key, before).stream().map(ApplyWarnings::withoutHint).toList();
    return check(key, after).stream().filter(warning -> !known.contains(withoutHint(warning)));
  }

  /** A semicolon ends the fault. The hint after it may change while the fault stays. */
  private static String withoutHint(String warning) {
    return warning.split(";", 2)[0];
  }

  private static List<String> check(ResourceKey key, Fleet fleet) {
    if (fleet.nodes.isEmpty()) {
      return List.of();
    }
    Kind kind = Kind.parse(key.kind());
    JsonNode spec = Objects.requireNonNull(fleet.specs(kind).get(key.name()));
    try {
      Stream<String> warnings =
          switch (kind) {
            case MODEL -> model(key.name(), spec, fleet);
            case PLACEMENT -> PlacementWarnings.of(PlacementSpec.of(spec), fleet).stream();
            case PIPELINE ->
                PipelineWarnings.of(PipelineSpec.read(key.name(), spec), fleet).stream();
            case ROUTE -> RouteWarnings.of(spec, fleet).stream();
            case TENANT -> tenant(Fleet.texts(spec.path("models")), fleet);
            case MESH -> mesh(spec, fleet);
            case ALERT ->
                Stream.concat(
                    spec.has("event")
                        ? EventWarnings.of(spec.path("event"), fleet)
                        : fleet.unknownModel("spec.model", spec.path("model").asText("*")),
                    Fleet.texts(spec.path("sites")).stream()
                        .flatMap(site -> fleet.unknownSite("spec.sites", site)));
            case RECEIVER ->
                Stream.concat(
                    Fleet.texts(spec.path("regions")).stream()
                        .flatMap(region -> fleet.unknownRegion("spec.regions", region)),
                    Fleet.shownToken("spec.url", Webhook.of(spec, "url")));
            case SILENCE -> fleet.unknownSites("spec.site", spec.path("site").asText());
            case UPGRADE ->
                spec.path("waves")
                    .valueStream()
                    .flatMap(wave -> Fleet.texts(wave.path("sites")).stream())
                    .flatMap(site -> fleet.unknownSites("spec.waves", site));
            case UPGRADE_STEP -> Stream.empty();
            case SITE -> site(key.name(), spec, fleet);
            case ROLLOUT -> rollout(key.name(), new RolloutSpec(spec), fleet);
          };
      return warnings.limit(MAX_WARNINGS).map(warning -> key + ": " + warning).toList();
    } catch (IllegalArgumentException e) {
      return List.of(key + ": this release cannot read it: " + e.getMessage());
    }
  }

  private static Stream<String> model(String name, JsonNode spec, Fleet fleet) {
    String model = fleet.modelOf(name);
    Stream<String> first =
        spec.has("versions") || fleet.models.names().contains(model)
            ? spec.path("versions")
                .valueStream()
                .flatMap(version -> fleet.models.lack(model, version.asLong(), true).stream())
            : Stream.of(
                "no node has a model '%s'%s"
                    .formatted(
                        model,
                        model.equals(name)
                            ? ", so all its requests fall back; if it is to be a new name, give its first choice as spec.model, or with --model"
                            : ""));
    return Stream.concat(
        first,
        FallbackSpec.of(spec).models().stream()
            .flatMap(other ->
                fleet.modelOf(other).equals(other)
                    ? fleet.unknownOwnModel("spec.fallback", other)
                    : Stream.of(
                        "spec.fallback: '%s' is an alias, and is skipped; write its model's own name, '%s'"
                            .formatted(other, fleet.modelOf(other)))));
  }

  private static Stream<String> tenant(List<String> models, Fleet fleet) {
    return Stream.concat(
        models.stream().flatMap(name -> fleet.unknownModel("spec.models", name)),
        models.stream().flatMap(name -> skippedFallbacks(name, models, fleet)));
  }

  /** The right to a name gives none to its fallback. */
  private static Stream<String> skippedFallbacks(String name, List<String> allowed, Fleet fleet) {
    JsonNode model = fleet.specs(Kind.MODEL).get(name);
    if (model == null) {
      return Stream.empty();
    }
    return FallbackSpec.of(model).models().stream()
        .filter(other -> !allowed.contains(other))
        .map(other ->
            "spec.models lacks '%s', so the tenant's requests for '%s' skip that fallback; add it to let them fall back"
                .formatted(other, name));
  }

  private static Stream<String> mesh(JsonNode spec, Fleet fleet) {
    int voters = spec.path("voters").asInt(1);
    return voters > fleet.nodes.size()
        ? Stream.of(
            "spec.voters is %d, but the number of nodes is %d"
                .formatted(voters, fleet.nodes.size()))
        : Stream.empty();
  }

  private static Stream<String> site(String name, JsonNode spec, Fleet fleet) {
    return Stream.concat(
        spec.has("sites")
            ? fleet.unknownSites("spec.sites", spec.path("sites").asText())
            : fleet.unknownSite("name", name),
        spec.path("links").findValuesAsText("to").stream()
            .flatMap(to ->
                Fleet.unknown(
                    "spec.links: there is no site", to, fleet.places().map(Place::site))));
  }

  private static String withShareHint(String site, String warning) {
    return site.matches("[1-9][0-9]?|100")
        ? "spec.waves: there is no site '%s'; for a share of the sites, write `--wave %<s%%`, or `share: %<s` in a document"
            .formatted(site)
        : warning;
  }

  private static Stream<String> rollout(String model, RolloutSpec spec, Fleet fleet) {
    List<String> warnings = new ArrayList<>();
    JsonNode waves = spec.json().path("waves");
    for (JsonNode wave : waves) {
      Fleet.texts(wave.path("sites"))
          .forEach(site ->
              fleet
                  .unknownSites("spec.waves", site)
                  .map(warning -> withShareHint(site, warning))
                  .forEach(warnings::add));
    }
    if (waves.isEmpty() && spec.json().path("approval").asText().equals("manual")) {
      warnings.add(
          "spec.approval has no effect, because the only wave has all sites; list spec.waves");
    }
    if (!fleet.modelOf(model).equals(model)) {
      warnings.add(
          "the name is an alias; name the rollout after its model, '%s'"
              .formatted(fleet.modelOf(model)));
      return warnings.stream();
    }
    if (!spec.verdict().equals("complete")) {
      fleet.models.lack(model, spec.from(), false).ifPresent(warnings::add);
    }
    if (!spec.verdict().equals("revert")) {
      fleet.models.lack(model, spec.to(), false).ifPresent(warnings::add);
    }
    fleet
        .specs(Kind.MODEL)
        .forEach((name, alias) -> {
          List<String> versions = Fleet.texts(alias.path("versions"));
          if (fleet.modelOf(name).equals(model)
              && (alias.has("traffic")
                  || (!versions.isEmpty()
                      && !versions.containsAll(
                          List.of(Long.toString(spec.from()), Long.toString(spec.to())))))) {
            warnings.add(
                "Model/%s does not follow it; to follow, it must list both versions and have no traffic split"
                    .formatted(name));
          }
        });
    return warnings.stream();
  }

  /** Warns of an edit that repeats the trials of a rollout. */
  private static Optional<String> restart(ResourceDocument document, PolicySnapshot policy) {
    if (!document.key().kind().equals(Kind.ROLLOUT.text())) {
      return Optional.empty();
    }
    RolloutSpec after = RolloutSpec.of(document.body());
    return policy
        .get(document.key().kind(), document.key().name())
        .map(old -> RolloutSpec.of(old.body()))
        .filter(before -> after.continues(before) && after.verdict().isEmpty())
        .filter(before -> !after.hasSettingsOf(before) || before.verdict().equals("revert"))
        .map(before ->
            document.key()
                + ": unless the rollout has completed, this change starts it again, also after a revert");
  }
}
