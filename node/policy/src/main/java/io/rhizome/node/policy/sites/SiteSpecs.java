// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static io.rhizome.scheduler.placement.SiteFacts.ALL_SITES;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.mesh.link.SitePrices;
import io.rhizome.node.policy.ParsedResources;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.FleetSummary;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.node.policy.routing.TimeWindow;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The prices and limits in the {@code Site} resources of one policy version. Immutable. */
public final class SiteSpecs implements SitePrices {
  /** The time that placement gets to copy models before an expected outage. */
  private static final Duration OUTAGE_LEAD = Duration.ofMinutes(15);

  private static final String EDGE = "edge";
  private static final String CLOUD = "cloud";
  private static final Logger log = LoggerFactory.getLogger(SiteSpecs.class);
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final Compute UNLIMITED = new Compute(0, List.of(), Double.POSITIVE_INFINITY);

  private final Map<String, Compute> compute = new HashMap<>();
  private final Map<String, Map<String, LinkSpec>> links = new HashMap<>();

  private final Map<String, LinkSpec> uplinks = new HashMap<>();

  /** The priced sites, each with the other end of its cheapest metered link, or with all sites. */
  private final Map<String, String> exits = new HashMap<>();

  private final Set<String> leaves;
  private final Set<String> withExcerpt;
  private final boolean hasPrices;

  private record Price(TimeWindow window, double perHour) {}

  private record Compute(double pricePerHour, List<Price> windows, double budgetWatts) {}

  /**
   * The tier and the terms of a site. Its links are by the name of the other site.
   *
   * @param byPattern true if its document selects sites by a part of their names
   */
  record Site(
      String tier,
      boolean byPattern,
      boolean policyExcerpt,
      Compute compute,
      LinkSpec uplink,
      Map<String, LinkSpec> links) {}

  private SiteSpecs(Map<String, Site> sites, Supplier<Set<String>> enrolled) {
    sites.forEach(this::addSite);
    links.forEach(
        (site, named) -> named.replaceAll((to, link) -> link.orPrice(uplinkPrices(site, to))));
    sites.forEach((name, site) -> addExits(name, site, sites));
    leaves = findLeaves(sites, enrolled);
    withExcerpt =
        sites.entrySet().stream()
            .filter(site -> site.getValue().policyExcerpt())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    hasPrices = findPrices();
  }

  /** Reads the sites of a policy version. */
  public static SiteSpecs of(PolicySnapshot policy) {
    return of(policy, new ParsedResources<>(Kind.SITE.text(), SiteSpecs::parse));
  }

  static SiteSpecs of(PolicySnapshot policy, ParsedResources<Site> parsed) {
    return new SiteSpecs(
        parsed.of(SitePatterns.expand(policy)), () -> SitePatterns.knownSites(policy));
  }

  /**
   * The prices and limits of a site.
   *
   * @param monthBytes gives this month's bytes on its link to another site, or to {@link
   *     SiteFacts#ALL_SITES}
   */
  public SiteFacts facts(String site, LocalTime now, ToLongFunction<String> monthBytes) {
    Map<String, SiteFacts.Link> named = new TreeMap<>();
    links(site)
        .forEach((to, link) -> named.put(to, describe(link, now, monthBytes.applyAsLong(to))));
    LinkSpec whole = uplink(site);
    SiteFacts.Link uplink =
        describe(whole, now, whole.hasCap() ? monthBytes.applyAsLong(ALL_SITES) : 0);
    return new SiteFacts(
        pricePerHour(site, now),
        powerBudgetWatts(site),
        named,
        uplink,
        named.getOrDefault(exits.getOrDefault(site, ALL_SITES), uplink));
  }

  private static SiteFacts.Link describe(LinkSpec link, LocalTime now, long monthBytes) {
    return new SiteFacts.Link(
        link.pricePerGb(), link.remainingBytes(monthBytes), link.expectsOutage(now, OUTAGE_LEAD));
  }

  /**
   * The links of a site that are not open, by the other site, and its uplink as that to all sites.
   */
  public Map<String, LinkState> avoidedLinks(
      String site, LocalTime now, ToLongFunction<String> monthBytes) {
    Map<String, LinkState> states = new TreeMap<>();
    links(site).forEach((to, link) -> states.put(to, link.state(now, monthBytes.applyAsLong(to))));
    if (uplinks.containsKey(site)) {
      states.put(ALL_SITES, uplink(site).state(now, monthBytes.applyAsLong(ALL_SITES)));
    }
    states.values().removeIf(LinkState.OPEN::equals);
    return states;
  }

  /** Parses a resource up to the first field that this release cannot read. */
  static Site parse(Resource site) {
    String tier = "";
    boolean byPattern = false;
    boolean policyExcerpt = false;
    Compute compute = UNLIMITED;
    LinkSpec uplink = LinkSpec.FREE;
    Map<String, LinkSpec> links = new HashMap<>();
    try {
      JsonNode spec = JSON.readTree(site.body());
      tier = spec.path("tier").asText();
      // A pattern that matches every name would take in the head office.
      byPattern = !spec.path("sites").asText().replace("*", "").isEmpty();
      policyExcerpt = spec.path("policyExcerpt").asBoolean();
      compute = parseCompute(spec);
      uplink = LinkSpec.of(spec.path("uplink")).orPrice(0);
      for (JsonNode link : spec.path("links")) {
        String other = link.path("to").asText();
        if (!other.equals(site.key().name())) {
          links.merge(other, LinkSpec.of(link), LinkSpec::and);
        }
      }
    } catch (JsonProcessingException | RuntimeException e) {
      log.warn(
          "this release cannot read all prices and limits of {}: {}", site.key(), e.toString());
    }
    return new Site(tier, byPattern, policyExcerpt, compute, uplink, links);
  }

  private static Compute parseCompute(JsonNode spec) {
    List<Price> windows = new ArrayList<>();
    for (JsonNode window : spec.path("priceWindows")) {
      windows.add(new Price(TimeWindow.of(window), window.path("pricePerHour").asDouble()));
    }
    return new Compute(
        spec.path("pricePerHour").asDouble(0),
        windows,
        spec.path("powerBudgetWatts").asDouble(Double.POSITIVE_INFINITY));
  }

  private void addSite(String name, Site site) {
    compute.put(name, site.compute());
    if (!site.uplink().equals(LinkSpec.FREE)) {
      uplinks.put(name, site.uplink());
    }
    site.links()
        .forEach((other, terms) -> {
          addLink(name, other, terms);
          addLink(other, name, terms);
        });
  }

  private void addLink(String site, String to, LinkSpec terms) {
    links.computeIfAbsent(site, name -> new HashMap<>()).merge(to, terms, LinkSpec::and);
  }

  /** Finds the priced end of each metered link: the edge, or else the site that describes it. */
  private void addExits(String name, Site site, Map<String, Site> sites) {
    if (site.uplink().isMetered() && !site.tier().equals(CLOUD)) {
      exits.put(name, ALL_SITES);
    }
    for (String to : site.links().keySet()) {
      Site other = sites.get(to);
      if (!link(name, to).isMetered()) {
        continue;
      }
      if (!site.tier().equals(EDGE) && other != null && other.tier().equals(EDGE)) {
        addExit(to, name);
      } else if (!site.tier().equals(CLOUD)) {
        addExit(name, to);
      }
    }
  }

  private void addExit(String site, String to) {
    Comparator<String> preferred =
        Comparator.comparing((String end) -> !end.equals(ALL_SITES))
            .thenComparingDouble(end -> pricePerGb(site, end))
            .thenComparing(Comparator.naturalOrder());
    exits.merge(site, to, BinaryOperator.minBy(preferred));
  }

  /**
   * Finds the sites that may be leaves: the priced ones, and the edge sites of a pattern if any
   * other site remains as their core. Whether a site is behind a NAT cannot decide this, because
   * leaves do not see that of each other.
   */
  private Set<String> findCandidates(Map<String, Site> sites, Supplier<Set<String>> enrolled) {
    Set<String> found = new HashSet<>(exits.keySet());
    sites.forEach((name, site) -> {
      if (site.byPattern() && site.tier().equals(EDGE)) {
        found.add(name);
      }
    });
    return found.size() > exits.size() && found.containsAll(enrolled.get())
        ? exits.keySet()
        : found;
  }

  /** A candidate is no leaf if a priced site names it, or if policy names a free link of it. */
  private Set<String> findLeaves(Map<String, Site> sites, Supplier<Set<String>> enrolled) {
    Set<String> found = new HashSet<>(findCandidates(sites, enrolled));
    found.removeIf(site -> links(site).keySet().stream().anyMatch(to -> !isCounted(site, to)));
    sites.forEach((name, site) -> {
      if (paysForTraffic(name)) {
        found.removeAll(site.links().keySet());
      }
    });
    return found.size() < FleetSummary.MIN_LEAVES ? Set.of() : found;
  }

  /**
   * Two priced sites reach each other over their priced links, unless policy names another. A leaf
   * has no other link at all.
   */
  @Override
  public boolean isPriced(String site, String other) {
    return !site.equals(other)
        && (isCounted(site, other)
            || isLeaf(site)
            || isLeaf(other)
            || (isPricedSite(site) && isPricedSite(other) && !links(site).containsKey(other)));
  }

  /** True if the bytes between two sites have a price, or count against a cap. */
  boolean isCounted(String site, String other) {
    return link(site, other).isMetered() || uplink(site).hasCap() || uplink(other).hasCap();
  }

  @Override
  public boolean isPricedSite(String site) {
    return paysForTraffic(site) || isLeaf(site);
  }

  /** True if a site lies behind a price or a cap. Other leaves are only treated as if they did. */
  boolean paysForTraffic(String site) {
    return exits.containsKey(site);
  }

  @Override
  public boolean isLeaf(String site) {
    return leaves.contains(site);
  }

  @Override
  public boolean takesExcerpt(String site) {
    return isLeaf(site) && withExcerpt.contains(site);
  }

  /** Returns the price of the link between two sites. */
  public double pricePerGb(String site, String to) {
    return link(site, to).pricePerGb();
  }

  /** Returns whether any site or link has a price. */
  public boolean hasPrices() {
    return hasPrices;
  }

  private boolean findPrices() {
    return compute.values().stream()
            .anyMatch(site -> site.pricePerHour() > 0 || !site.windows().isEmpty())
        || uplinks.values().stream().anyMatch(link -> link.pricePerGb() > 0)
        || links.values().stream()
            .flatMap(each -> each.values().stream())
            .anyMatch(link -> link.pricePerGb() > 0);
  }

  /** Returns a site's price of an hour from midnight, and from each time at which it may change. */
  public NavigableMap<LocalTime, Double> dailyPrices(String site) {
    NavigableMap<LocalTime, Double> prices = new TreeMap<>();
    prices.put(LocalTime.MIDNIGHT, pricePerHour(site, LocalTime.MIDNIGHT));
    for (Price price : compute.getOrDefault(site, UNLIMITED).windows()) {
      LocalTime start = price.window().start();
      LocalTime end = start.plus(price.window().length());
      prices.put(start, pricePerHour(site, start));
      prices.put(end, pricePerHour(site, end));
    }
    return prices;
  }

  /** The price of the first window that contains the time, or else the site's base price. */
  double pricePerHour(String site, LocalTime now) {
    Compute terms = compute.getOrDefault(site, UNLIMITED);
    return terms.windows().stream()
        .filter(price -> price.window().contains(now))
        .findFirst()
        .map(Price::perHour)
        .orElse(terms.pricePerHour());
  }

  /** The site's power budget; infinite if it has none. */
  double powerBudgetWatts(String site) {
    return compute.getOrDefault(site, UNLIMITED).budgetWatts();
  }

  /** The links of a site that either end describes, by the other site. */
  Map<String, LinkSpec> links(String site) {
    return links.getOrDefault(site, Collections.emptyMap());
  }

  /** The terms of a link, without the caps of the uplinks. The link to all sites is the uplink. */
  LinkSpec link(String site, String to) {
    if (to.equals(ALL_SITES)) {
      return uplink(site);
    }
    LinkSpec named = links(site).get(to);
    return named != null
        ? named
        : new LinkSpec(site.equals(to) ? 0 : uplinkPrices(site, to), LinkSpec.NO_CAP, List.of());
  }

  private double uplinkPrices(String site, String other) {
    return uplink(site).pricePerGb() + uplink(other).pricePerGb();
  }

  LinkSpec uplink(String site) {
    return uplinks.getOrDefault(site, LinkSpec.FREE);
  }

  /** The sites whose uplink has a price, a cap or outages. */
  Set<String> sitesWithUplinks() {
    return uplinks.keySet();
  }
}
