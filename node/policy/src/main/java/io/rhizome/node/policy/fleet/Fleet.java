// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.text.Suggestions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The nodes and models of a mesh under one set of documents. Immutable. */
final class Fleet {
  private static final int MAX_NAMED = 5;

  final List<FleetNode> nodes;
  final FleetModels models;
  private final Map<Kind, SortedMap<String, JsonNode>> specs = new EnumMap<>(Kind.class);
  private final Map<String, Place> sites = new TreeMap<>();
  private final List<Restriction> restrictions = new ArrayList<>();

  /** The location rules of a route for all tenants. */
  private record Restriction(Pattern models, RouteRules rules) {}

  Fleet(List<FleetNode> nodes, FleetModels models, Map<ResourceKey, JsonNode> documents) {
    this.nodes = nodes;
    this.models = models;
    documents.forEach((key, spec) ->
        specs
            .computeIfAbsent(Kind.parse(key.kind()), any -> new TreeMap<>())
            .put(key.name(), spec));
    SitePatterns.match(
            specs(Kind.SITE),
            spec -> spec.path("sites").asText(),
            () -> nodes.stream().map(FleetNode::site).collect(Collectors.toSet()))
        .forEach((name, spec) -> sites.put(name, Places.ofSite(name, spec)));
    for (JsonNode route : specs(Kind.ROUTE).values()) {
      if (!route.has("tenants") && !Places.rulesOf(route).equals(RouteRules.NONE)) {
        restrictions.add(
            new Restriction(Glob.compile(route.path("models").asText()), Places.rulesOf(route)));
      }
    }
  }

  /** The specs of a kind, by name. */
  SortedMap<String, JsonNode> specs(Kind kind) {
    return specs.getOrDefault(kind, Collections.emptySortedMap());
  }

  Place place(FleetNode node) {
    Place site = sites.get(node.site());
    return (site == null ? Places.ofLabels(node.labels()) : site)
        .withEncrypted(Places.isEncrypted(node.labels()));
  }

  /** The locations of all nodes, and of sites that have only a document, as for an engine. */
  Stream<Place> places() {
    return Stream.concat(sites.values().stream(), nodes.stream().map(this::place));
  }

  /** The labels that selectors see. */
  Map<String, String> labels(FleetNode node) {
    return PlacementNode.labels(node.labels(), place(node));
  }

  /** The rules that bind every copy of a model with these names. */
  RouteRules rulesFor(List<String> names) {
    return restrictions.stream()
        .filter(restriction -> Glob.matchesAny(restriction.models(), names))
        .map(Restriction::rules)
        .reduce(RouteRules.NONE, RouteRules::and);
  }

  /** The model that a name or an alias stands for. */
  String modelOf(String name) {
    JsonNode alias = specs(Kind.MODEL).get(name);
    return alias == null ? name : alias.path("model").asText(name);
  }

  /** The names of models and aliases that match a pattern. */
  Stream<String> namesLike(String pattern) {
    return Stream.concat(models.names().stream(), specs(Kind.MODEL).keySet().stream())
        .filter(Glob.compile(pattern).asMatchPredicate());
  }

  /** The models in the steps of the pipelines that match a pattern. */
  Stream<String> stepsOfPipelinesLike(String pattern) {
    Pattern names = Glob.compile(pattern);
    return specs(Kind.PIPELINE).entrySet().stream()
        .filter(pipeline -> names.matcher(pipeline.getKey()).matches())
        .flatMap(pipeline -> pipeline.getValue().path("steps").valueStream())
        .map(step -> step.path("model").asText())
        .distinct();
  }

  /** Warns of a name or pattern that matches neither a model nor a pipeline. */
  Stream<String> unknownModel(String field, String pattern) {
    return specs(Kind.PIPELINE).keySet().stream().anyMatch(Glob.compile(pattern).asMatchPredicate())
        ? Stream.empty()
        : unknownOwnModel(field, pattern);
  }

  /** Warns of a name or pattern that matches no model. A lone {@code *} is meant for later ones. */
  Stream<String> unknownOwnModel(String field, String pattern) {
    return pattern.equals("*") || namesLike(pattern).findAny().isPresent()
        ? Stream.empty()
        : Stream.of(
            "%s: no node has a model '%s'%s"
                .formatted(field, pattern, hint(pattern, namesLike("*").toList())));
  }

  /** Warns of a site at which no node is enrolled. */
  Stream<String> unknownSite(String field, String site) {
    return unknown(field + ": no node is at the site", site, nodes.stream().map(FleetNode::site));
  }

  /** Warns of a pattern that matches no node's site. An empty pattern stands for all sites. */
  Stream<String> unknownSites(String field, String pattern) {
    List<String> known = nodes.stream().map(FleetNode::site).toList();
    return pattern.isEmpty() || Glob.matchesAny(Glob.compile(pattern), known)
        ? Stream.empty()
        : unknownSite(field, pattern);
  }

  /** Warns of a region in which no node is enrolled. */
  Stream<String> unknownRegion(String field, String region) {
    return unknown(
        field + ": no node is in the region", region, places().map(place -> place.region()));
  }

  /** Warns of a value that is not among the known ones, and suggests one of those. */
  static Stream<String> unknown(String fault, String value, Stream<String> known) {
    List<String> values = known.filter(one -> !one.isEmpty()).distinct().sorted().toList();
    return values.contains(value)
        ? Stream.empty()
        : Stream.of(fault + " '" + value + "'" + hint(value, values));
  }

  private static String hint(String wrong, List<String> known) {
    return known.size() <= MAX_NAMED || Suggestions.of(wrong, known).isPresent()
        ? Suggestions.suggestion("", wrong, known)
        : "";
  }

  static String some(List<String> names) {
    return Names.some(names, MAX_NAMED);
  }

  static List<String> texts(JsonNode array) {
    return array.valueStream().map(JsonNode::asText).toList();
  }

  /** Warns of a token in a webhook's URL, without quoting it. */
  static Stream<String> shownToken(String field, Webhook webhook) {
    return webhook.showsToken()
        ? Stream.of(
            field
                + ": viewers can read the token in the URL; keep the URL in a secret on the nodes, and name that in urlSecret")
        : Stream.empty();
  }
}
