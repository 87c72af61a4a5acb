// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.policy.ParsedResources;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.node.policy.routing.RouteIndex.Routed;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.routers.Routers;
import java.time.LocalTime;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements routing from the policy's {@code Route} and {@code Site} resources, and from the
 * rights of nodes.
 *
 * <p>The rules of all matching routes apply together, and the most specific route selects the
 * router. A router keeps its state until its own configuration changes. If this node lacks a
 * route's router, it logs a warning and uses the default router with the route's rules.
 * Thread-safe; does not block.
 */
public final class PolicyRouting implements Routing {
  private static final Logger log = LoggerFactory.getLogger(PolicyRouting.class);
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String ROUTE = "Route";
  private static final String SITE = "Site";

  private final Supplier<Enrollments> enrollments;
  private final Routers routers;
  private final Supplier<LocalTime> timeOfDay;
  private final Router byDefault;
  private final Router engineDefault;
  private final ParsedResources<Site> parsedSites =
      new ParsedResources<>(SITE, resource -> site(resource.key().name(), spec(resource)));
  private volatile Rules rules;

  /** The policy of the rules if it lacks far nodes. */
  private PolicySnapshot applied = PolicySnapshot.EMPTY;

  private volatile Map<String, LinkState> avoidedLinks = Collections.emptyMap();

  /** A site's location, its link prices by destination site, and the price of its uplink. */
  private record Site(Place place, SortedMap<String, Double> prices, double uplinkPrice) {}

  private record Rules(
      RouteIndex routes,
      Map<String, Site> sites,
      List<Router> routers,
      List<Router> engineRouters) {}

  private PolicyRouting(
      Supplier<Enrollments> enrollments, Routers routers, Supplier<LocalTime> timeOfDay) {
    this.enrollments = enrollments;
    this.routers = routers;
    this.timeOfDay = timeOfDay;
    this.byDefault = routers.create(Routers.DEFAULT, Collections.emptySortedMap());
    this.engineDefault = routers.create(Routers.ENGINE_DEFAULT, Collections.emptySortedMap());
    this.rules =
        new Rules(
            new RouteIndex(List.of()),
            Collections.emptySortedMap(),
            List.of(byDefault),
            List.of(engineDefault));
  }

  /**
   * Creates a routing for nodes that have no enrollments, and so all rights, as in a simulation.
   */
  public static PolicyRouting watching(
      PolicyStore store, Routers routers, Supplier<LocalTime> timeOfDay) {
    return watching(store, () -> Enrollments.NONE, routers, timeOfDay);
  }

  /**
   * Creates a routing that watches the policy store.
   *
   * @param timeOfDay the current time in UTC
   */
  public static PolicyRouting watching(
      PolicyStore store,
      Supplier<Enrollments> enrollments,
      Routers routers,
      Supplier<LocalTime> timeOfDay) {
    PolicyRouting routing = new PolicyRouting(enrollments, routers, timeOfDay);
    var _ =
        PolicyWatcher.ofKinds(
            store,
            kind -> kind.equals(ROUTE) || SitePatterns.dependsOn(kind),
            routing::applyPolicy);
    return routing;
  }

  /**
   * Sets the links of this node's site that are not open, by the other site or by {@link
   * SiteFacts#ALL_SITES}.
   */
  public void setAvoidedLinks(Map<String, LinkState> links) {
    avoidedLinks = links;
  }

  /** Finds the sites of the far nodes that a leaf has learned, before a request can go to one. */
  public synchronized void onEnrollments() {
    if (applied.lacksFarNodes()) {
      applyPolicy(applied);
    }
  }

  private synchronized void applyPolicy(PolicySnapshot policy) {
    applied = policy.lacksFarNodes() ? policy : PolicySnapshot.EMPTY;
    RouteIndex routes =
        new RouteIndex(
            policy.list(ROUTE).values().stream().map(this::route).map(this::routed).toList());
    Map<String, Site> sites =
        parsedSites.of(SitePatterns.expand(enrollments.get().addFarNodesTo(policy)));
    List<Router> own = routes.all().stream().filter(Routed::own).map(Routed::router).toList();
    rules = new Rules(routes, sites, with(byDefault, own), with(engineDefault, own));
  }

  private static List<Router> with(Router first, List<Router> others) {
    return Stream.concat(Stream.of(first), others.stream()).toList();
  }

  /**
   * Parses a route. An unparsable route keeps its previous definition, or else rejects its
   * requests.
   */
  private Route route(Resource resource) {
    String name = resource.key().name();
    JsonNode spec = spec(resource);
    try {
      return Route.of(name, spec);
    } catch (RuntimeException e) {
      Optional<Route> last =
          rules.routes().all().stream()
              .map(Routed::route)
              .filter(r -> r.name().equals(name))
              .findFirst();
      log.warn(
          "Route/{} cannot be read by this release; {}: {}",
          name,
          last.isPresent() ? "its previous definition stays in effect" : "its requests are refused",
          e.toString());
      return last.orElseGet(() -> Route.unparsable(name, spec));
    }
  }

  private Routed routed(Route route) {
    if (route.router().name().isEmpty()) {
      return new Routed(route, byDefault, false);
    }
    for (Routed known : rules.routes().all()) {
      if (known.own()
          && known.route().name().equals(route.name())
          && known.route().router().equals(route.router())) {
        return new Routed(route, known.router(), true);
      }
    }
    try {
      return new Routed(
          route, routers.create(route.router().name(), route.router().parameters()), true);
    } catch (IllegalArgumentException e) {
      log.warn("Route/{} is routed by {}: {}", route.name(), Routers.DEFAULT, e.getMessage());
      return new Routed(route, byDefault, false);
    }
  }

  private static JsonNode spec(Resource resource) {
    try {
      return JSON.readTree(resource.body());
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("policy holds JSON only: " + resource.key(), e);
    }
  }

  private static Site site(String name, JsonNode spec) {
    SortedMap<String, Double> prices = new TreeMap<>();
    for (JsonNode link : spec.path("links")) {
      if (link.has("pricePerGb")) {
        prices.put(link.path("to").asText(), link.path("pricePerGb").asDouble());
      }
    }
    return new Site(Places.ofSite(name, spec), prices, spec.at("/uplink/pricePerGb").asDouble(0));
  }

  @Override
  public Router router(Request request) {
    return rules.routes().match(request).routerOr(byDefault);
  }

  @Override
  public Router engineRouter(Request request) {
    return rules.routes().match(request).routerOr(engineDefault);
  }

  @Override
  public List<Router> routers() {
    return rules.routers();
  }

  @Override
  public List<Router> engineRouters() {
    return rules.engineRouters();
  }

  /** True if a plug-in has added a router. */
  public boolean hasCustomRouters() {
    return routers.hasCustom();
  }

  @Override
  public RouteRules rules(Request request) {
    RouteRules all = rules.routes().match(request).rules(timeOfDay);
    return enrollments.get().limitsRequests()
        ? all.about(new RouteRules.Subject(request.client().tenant(), request.model()))
        : all;
  }

  @Override
  public @Nullable String checkSenders(Request request, NodeId self) {
    if (!enrollments.get().limitsRequests()) {
      return null;
    }
    List<NodeId> visited = request.path().visited();
    String tenant = request.client().tenant();
    String denialReason = visited.isEmpty() ? checkNode(self, tenant, request.model()) : null;
    for (int i = 0; denialReason == null && i < visited.size(); i++) {
      denialReason = checkNode(visited.get(i), tenant, request.model());
    }
    return denialReason;
  }

  /** Returns why a node may not speak for or serve a tenant and a model, with its name; or null. */
  public @Nullable String checkNode(NodeId node, String tenant, String model) {
    Roster.Entry limited = enrollments.get().limited(node);
    if (limited == null) {
      return null;
    }
    String denialReason = limited.rights().denialReason(tenant, model);
    return denialReason == null ? null : "node " + limited.name() + ": " + denialReason;
  }

  /** Returns whether a route restricts the places at which a model may run, for any tenant. */
  public boolean hasLocationRules(String model) {
    return rules.routes().all().stream()
        .map(Routed::route)
        .filter(route -> route.models().matcher(model).matches())
        .anyMatch(route -> route.rules().closedFor("").checkRun(Place.UNKNOWN) != null);
  }

  @Override
  public RouteLimits limits(Request request) {
    return rules.routes().match(request).limits();
  }

  /** Uses the member's {@code Site} resource, or its enrollment labels if there is none. */
  @Override
  public Place place(Member member, Member from) {
    Place place = place(member);
    String here = from.state().labels().getOrDefault("site", "");
    if (place.site().equals(here)) {
      return place;
    }
    Map<String, LinkState> avoided = avoidedLinks;
    place =
        place.withLink(
            avoided.getOrDefault(
                place.site(), avoided.getOrDefault(SiteFacts.ALL_SITES, LinkState.OPEN)));
    Site site = rules.sites().get(here);
    Double named = site == null ? null : site.prices().get(place.site());
    return place.withPrice(named != null ? named : uplinkPrice(here) + uplinkPrice(place.site()));
  }

  private double uplinkPrice(String name) {
    Site site = rules.sites().get(name);
    return site == null ? 0 : site.uplinkPrice();
  }

  /** Returns the rule of the routes for all tenants that keeps a model from a relay, or null. */
  public @Nullable String checkRelay(String model, Member relay) {
    return rulesOfFiles(model).checkTransit(place(relay));
  }

  /** True if routes and rights let all data that may be on a member pass through a relay. */
  public boolean mayCarry(Member member, Member relay) {
    Place there = place(member);
    Place passed = place(relay);
    return (there.zone().isEmpty() || there.zone().equals(passed.zone()))
        && passed.securityLevel() >= there.securityLevel()
        && enrollments.get().rights(relay.id()).covers(enrollments.get().rights(member.id()));
  }

  /** The region that a {@code Site} resource gives its site, if there is one. */
  public Optional<String> regionOf(String site) {
    return Optional.ofNullable(rules.sites().get(site))
        .map(known -> known.place().region())
        .filter(region -> !region.isEmpty());
  }

  /** Returns the routing of another policy, which never changes. */
  public PolicyRouting under(PolicySnapshot policy) {
    Enrollments members = Enrollments.of(policy);
    PolicyRouting other = new PolicyRouting(() -> members, routers, timeOfDay);
    other.applyPolicy(policy);
    return other;
  }

  /** Returns the rule that keeps a model's files from a node, which may be away; or null. */
  public @Nullable String checkHolder(String model, NodeId node, Map<String, String> labels) {
    return rulesOfFiles(model).checkRun(place(node, labels));
  }

  /** Returns the rules for a model's files: those of the routes for all tenants, at any time. */
  public RouteRules rulesOfFiles(String model) {
    return rules(Request.entering(model, 0, 0)).forAnyTenant().closedFor("");
  }

  private Place place(Member member) {
    return place(member.id(), member.state().labels());
  }

  private Place place(NodeId node, Map<String, String> labels) {
    Site site = rules.sites().get(labels.getOrDefault("site", ""));
    Place place =
        (site != null ? site.place() : Places.ofLabels(labels))
            .withEncrypted(Places.isEncrypted(labels));
    Roster.Entry limited = enrollments.get().limited(node);
    return limited == null ? place : place.withRights(new EnrolledRights(limited.rights()));
  }
}
