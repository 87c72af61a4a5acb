// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.store.LoadRules;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.LabelExpression;
import io.rhizome.node.policy.resources.PlacementSpec;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.RouteRules.Subject;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementRule.DeviceKind;
import io.rhizome.scheduler.placement.Quota;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The Placement documents of one policy version, as rules for the planner. Thread-safe.
 *
 * <p>The documents with the most specific {@code spec.model} apply to a model. If there are
 * several, a node that any of them selects may hold a copy, and all their bounds hold. Documents
 * that only protect apply if no other does.
 */
final class PlacementDocuments implements PlacementPolicy {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_CACHED = 32_768;

  private final List<Document> documents;
  private final List<String> problems;
  private final PlacedVersions versions;
  private final Function<Request, RouteRules> routes;
  private final DocumentPlacers placers;
  private final Map<String, List<Document>> byModel = new HashMap<>();
  private final List<Document> wildcards = new ArrayList<>();
  private final Map<String, Optional<PlacementRule>> rules = new ConcurrentHashMap<>();

  record Document(
      String name, PlacementSpec spec, Pattern models, Predicate<Map<String, String>> nodes) {
    boolean isEnforced() {
      return spec.mode() == PlacementSpec.Mode.ENFORCE || protects();
    }

    boolean protects() {
      return spec.mode() == PlacementSpec.Mode.PROTECT;
    }

    private boolean wantsCopyAnywhere() {
      return spec.nodes().isEmpty() && spec.min() > 0 && !spec.perSite() && !protects();
    }

    private int specificity() {
      return spec.model().replace("*", "").length();
    }
  }

  private PlacementDocuments(
      List<Document> documents,
      List<String> problems,
      PlacedVersions versions,
      Function<Request, RouteRules> routes) {
    this.documents = documents;
    this.problems = problems;
    this.versions = versions;
    this.routes = routes;
    placers = new DocumentPlacers(documents);
    for (Document document : documents) {
      String name = document.spec().model();
      (name.contains("*")
              ? wildcards
              : byModel.computeIfAbsent(versions.modelOf(name), model -> new ArrayList<>()))
          .add(document);
    }
  }

  /**
   * Reads the documents, enforced or not.
   *
   * @param drafts specs by name that are added to the stored ones or replace them
   */
  static PlacementDocuments read(
      PolicySnapshot policy, Map<String, String> drafts, Function<Request, RouteRules> routes) {
    SortedMap<String, String> bodies = new TreeMap<>();
    policy
        .list(Kind.PLACEMENT.text())
        .forEach((key, resource) -> bodies.put(key.name(), resource.body()));
    bodies.putAll(drafts);
    Map<String, Predicate<Map<String, String>>> selectors = new HashMap<>();
    selectors.put("", labels -> true);
    List<Document> documents = new ArrayList<>();
    List<String> problems = new ArrayList<>();
    bodies.forEach((name, body) -> {
      try {
        PlacementSpec spec = PlacementSpec.of(json(body));
        documents.add(
            new Document(
                name,
                spec,
                Glob.compile(spec.model()),
                selectors.computeIfAbsent(
                    spec.nodes(), text -> LabelExpression.parse(text)::matches)));
      } catch (IllegalArgumentException e) {
        problems.add("Placement/" + name + " is ignored: " + e.getMessage());
      }
    });
    return new PlacementDocuments(
        documents,
        problems,
        new PlacedVersions(bodies.isEmpty() ? PolicySnapshot.EMPTY : policy),
        routes);
  }

  static JsonNode json(String body) {
    try {
      return JSON.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("the spec is not JSON: " + e.getOriginalMessage(), e);
    }
  }

  /** The documents that the mesh acts on. */
  PlacementDocuments enforced() {
    return new PlacementDocuments(
        documents.stream().filter(Document::isEnforced).toList(), problems, versions, routes);
  }

  List<Document> all() {
    return documents;
  }

  /** A line for each document that cannot be read. */
  List<String> problems() {
    return problems;
  }

  /** The problem of a user's rule that is missing on this node, or that fails. */
  Optional<Problem> ruleProblem() {
    return placers.problem();
  }

  List<Document> applyingTo(String model) {
    List<Document> placing = mostSpecific(model, document -> !document.protects());
    return placing.isEmpty() ? mostSpecific(model, Document::protects) : placing;
  }

  /** The newest versions of a model that stay when a node needs room; empty if all stay. */
  OptionalInt keptVersions(String model) {
    return mostSpecific(model, document -> document.spec().keepVersions() > 0).stream()
        .mapToInt(document -> document.spec().keepVersions())
        .max();
  }

  private List<Document> mostSpecific(String model, Predicate<Document> among) {
    List<Document> exact = byModel.getOrDefault(model, List.of()).stream().filter(among).toList();
    if (!exact.isEmpty()) {
      return exact;
    }
    List<Document> matching =
        wildcards.stream()
            .filter(among)
            .filter(document -> document.models().matcher(model).matches())
            .toList();
    int most = matching.stream().mapToInt(Document::specificity).max().orElse(0);
    return matching.stream().filter(document -> document.specificity() == most).toList();
  }

  @Override
  public Optional<PlacementRule> rule(String model) {
    if (rules.size() >= MAX_CACHED) {
      rules.clear();
    }
    return rules.computeIfAbsent(model, this::combine);
  }

  /** True if placement may plan with a model's memory, because it can serve the model elsewhere. */
  boolean isCached(String model) {
    return rule(model).filter(rule -> rule.minimum() == 0).isPresent();
  }

  private Optional<PlacementRule> combine(String model) {
    List<Document> applying = applyingTo(model);
    List<Quota> quotas = new ArrayList<>();
    for (Document document : applying) {
      boolean perSite = document.spec().perSite();
      quotas.add(
          new Quota(document.nodes(), document.spec().min(), document.spec().max())
              .withPerSite(perSite));
      document
          .spec()
          .overrides()
          .forEach(scope ->
              quotas.add(
                  new Quota(document.nodes().and(scope::covers), scope.min(), scope.max())
                      .withPerSite(perSite)));
    }
    List<String> names =
        applying.stream()
            .map(document -> document.spec().model())
            .map(name -> name.contains("*") ? model : name)
            .toList();
    RouteRules limits = routeRules(model, names);
    quotas.addAll(aliasQuotas(model, limits));
    if (limits.subject() != null && applying.stream().anyMatch(Document::wantsCopyAnywhere)) {
      // Otherwise all copies could lie on nodes that most tenants cannot use.
      RouteRules forAll = limits.about(new Subject(Subject.EVERY_TENANT, model));
      quotas.add(new Quota(labels -> true, 1, Integer.MAX_VALUE, forAll));
    }
    return applying.stream()
        .map(Document::nodes)
        .reduce(Predicate::or)
        .map(nodes ->
            new PlacementRule(
                nodes,
                quotas,
                limits,
                labels -> kind(device(scopes(applying, labels))),
                versions.of(model, names),
                applying.get(0).protects(),
                placers.find(applying, model)));
  }

  /**
   * Asks for a copy that each alias may use, if its Routes are stricter than the limits of all
   * copies. Aliases may need disjoint zones, so their Routes forbid no copy.
   */
  private List<Quota> aliasQuotas(String model, RouteRules limits) {
    return versions.aliasesOf(model).stream()
        .map(alias -> locationRules(limits.and(routeRules(model, List.of(alias)))))
        .distinct()
        .filter(stricter -> !stricter.equals(locationRules(limits)))
        .map(stricter -> new Quota(labels -> true, 1, Integer.MAX_VALUE, stricter))
        .toList();
  }

  private static RouteRules locationRules(RouteRules all) {
    return new RouteRules(all.zones(), all.tiers(), all.minSecurityLevel())
        .requiringEncryption(all.encrypted());
  }

  /** The reason why a node must not load a model, which need not have a Placement. */
  Optional<Obstacle> obstacleToLoad(String model, Place place, boolean draining) {
    RouteRules limits =
        rule(model).map(PlacementRule::routes).orElseGet(() -> routeRules(model, List.of(model)));
    return Optional.ofNullable(Obstacle.toHold(limits, place, draining));
  }

  /** The limits of the Routes for all tenants. Time windows close a model but do not move it. */
  private RouteRules routeRules(String model, List<String> names) {
    return names.stream()
        .map(name -> routes.apply(Request.entering(model, 0, 0).withAlias(name)))
        .reduce(RouteRules.NONE, RouteRules::and)
        .forAnyTenant()
        .closedFor("");
  }

  /** The rules for loading a model on a node with these labels. Later overrides win. */
  LoadRules loadRules(String model, Map<String, String> labels) {
    List<PlacementSpec.Scope> scopes = scopes(applyingTo(model), labels);
    Map<String, String> parameters = new TreeMap<>();
    scopes.forEach(scope -> parameters.putAll(scope.parameters()));
    boolean evictable =
        rule(model).filter(rule -> rule.minimum() > 0 && rule.nodes().test(labels)).isEmpty();
    return new LoadRules(evictable, device(scopes), parameters);
  }

  private static List<PlacementSpec.Scope> scopes(
      List<Document> applying, Map<String, String> labels) {
    List<PlacementSpec.Scope> scopes = new ArrayList<>();
    for (Document document : applying) {
      for (PlacementSpec.Scope scope : document.spec().overrides()) {
        if (scope.covers(labels) && document.nodes().test(labels)) {
          scopes.add(scope);
        }
      }
    }
    return scopes;
  }

  private static @Nullable DeviceChoice device(List<PlacementSpec.Scope> scopes) {
    DeviceChoice last = null;
    for (PlacementSpec.Scope scope : scopes) {
      last = scope.device() == null ? last : scope.device();
    }
    return last;
  }

  private static DeviceKind kind(@Nullable DeviceChoice choice) {
    Device device = choice == null ? null : choice.device();
    if (device == null) {
      return DeviceKind.ANY;
    }
    return device.isGpu() ? DeviceKind.GPU : DeviceKind.CPU;
  }
}
