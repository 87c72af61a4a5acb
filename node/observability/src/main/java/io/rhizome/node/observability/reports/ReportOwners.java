// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Names the two owners of each site and region, by rendezvous hashing among the present nodes. All
 * nodes with the same view name the same owners, and each side of a partition has its own.
 *
 * <p>A region's owners are its well-connected nodes. If it has fewer than two, those of other
 * regions take over; only a region of one site that is no leaf still sums itself. Otherwise nodes
 * that other sites can dial come first, then those at the sites with the fewest metered links. The
 * second is at another site than the first if that site is as suitable. Immutable.
 */
public final class ReportOwners {
  /** The rank of a node among the owners of a site or region. */
  public enum Rank {
    FIRST,
    SECOND,
    NONE
  }

  /**
   * The sites of a fleet.
   *
   * @param priced tests whether a site lies behind a price or a cap
   * @param leaf tests whether a site is one of many priced ones, which do not follow each other
   * @param narrow tests whether a node lacks a right that another node of its site has. Such a node
   *     gets no samples for drift from the other, so it is the last to own the site.
   */
  public record Fleet(Predicate<String> priced, Predicate<String> leaf, Predicate<NodeId> narrow) {
    static final Fleet NONE = new Fleet(site -> false, site -> false, node -> false);
  }

  private static final int OWNERS = 2;

  /**
   * The sites to which metered links are counted, so that the work does not grow with their square.
   */
  private static final int MAX_COUNTED_SITES = 64;

  private final Map<NodeId, ReportingNode> nodes = new HashMap<>();
  private final SortedMap<String, List<ReportingNode>> sites = new TreeMap<>();
  private final SortedMap<String, List<String>> regions = new TreeMap<>();
  private final Set<String> names = new HashSet<>();
  private final Map<String, String> regionOfSite = new HashMap<>();
  private final Map<String, List<ReportingNode>> siteOrders = new ConcurrentHashMap<>();
  private final Map<String, List<ReportingNode>> regionOrders = new ConcurrentHashMap<>();
  private final Map<String, List<ReportingNode>> keepersByRegion = new ConcurrentHashMap<>();
  private final Map<String, Long> meteredLinks = new ConcurrentHashMap<>();
  private final BiPredicate<String, String> metered;
  private final Fleet fleet;
  private final List<ReportingNode> wellConnected;

  /** Creates the owners of one view of a mesh without priced sites or limited nodes. */
  public ReportOwners(Collection<ReportingNode> enrolled, BiPredicate<String, String> metered) {
    this(enrolled, metered, Fleet.NONE);
  }

  /**
   * Creates the owners of one view.
   *
   * @param metered tests whether the link between two sites is priced, capped or thin
   */
  public ReportOwners(
      Collection<ReportingNode> enrolled, BiPredicate<String, String> metered, Fleet fleet) {
    this.metered = metered;
    this.fleet = fleet;
    wellConnected =
        enrolled.stream()
            .filter(
                node -> node.present() && !node.dialsOutOnly() && !fleet.priced().test(node.site()))
            .toList();
    for (ReportingNode node : enrolled) {
      nodes.put(node.id(), node);
      names.add(node.name());
      sites.computeIfAbsent(node.site(), site -> new ArrayList<>()).add(node);
      // The nodes of a site should agree on its region. If they do not, every view picks the same.
      regionOfSite.merge(node.site(), node.region(), (a, b) -> a.compareTo(b) > 0 ? a : b);
    }
    for (String site : sites.keySet()) {
      regions.computeIfAbsent(regionOf(site), region -> new ArrayList<>()).add(site);
    }
  }

  public Optional<ReportingNode> node(NodeId id) {
    return Optional.ofNullable(nodes.get(id));
  }

  /** All sites with an enrolled node, in alphabetical order. */
  public Set<String> sites() {
    return Collections.unmodifiableSet(sites.keySet());
  }

  /** All regions with an enrolled node, in alphabetical order. */
  public Set<String> regions() {
    return Collections.unmodifiableSet(regions.keySet());
  }

  public String regionOf(String site) {
    return regionOfSite.getOrDefault(site, "");
  }

  public List<String> sitesIn(String region) {
    return Collections.unmodifiableList(regions.getOrDefault(region, List.of()));
  }

  /** The enrolled nodes of a site, present or not. */
  public List<ReportingNode> nodesAt(String site) {
    return Collections.unmodifiableList(sites.getOrDefault(site, List.of()));
  }

  /** True if some node has this name, but none at this site. */
  public boolean isNameOfOtherSite(String name, String site) {
    return names.contains(name)
        && nodesAt(site).stream().noneMatch(node -> node.name().equals(name));
  }

  public boolean isMetered(String site, String other) {
    return !site.equals(other) && metered.test(site, other);
  }

  public boolean isLeaf(String site) {
    return fleet.leaf().test(site);
  }

  /** The regions, other than its own, in whose order a node is among the first so many. */
  public List<String> regionsHelpedBy(ReportingNode node, int first) {
    return !wellConnected.contains(node)
        ? List.of()
        : regions.keySet().stream()
            .filter(region -> !region.equals(regionOf(node.site())) && needsHelp(region))
            .filter(region -> regionOrder(region).stream().limit(first).anyMatch(node::equals))
            .toList();
  }

  /** True if well-connected nodes of other regions join those of a region as its owners. */
  private boolean needsHelp(String region) {
    List<String> own = sitesIn(region);
    return !wellConnected.isEmpty()
        && (own.size() > 1 || own.stream().anyMatch(this::isLeaf))
        && own.stream()
            .anyMatch(site ->
                fleet.priced().test(site) || answering(site).anyMatch(ReportingNode::dialsOutOnly))
        && own.stream()
                .flatMap(this::answering)
                .filter(node -> rankOf(node) == 0)
                .limit(OWNERS)
                .count()
            < OWNERS;
  }

  private int rankOf(ReportingNode node) {
    return fleet.priced().test(node.site()) ? 2 : node.dialsOutOnly() ? 1 : 0;
  }

  /** The owners of a site, the first one first; fewer than two if fewer nodes answer. */
  public List<ReportingNode> ofSite(String site) {
    return siteOrder(site).stream().limit(OWNERS).toList();
  }

  /** The owners of a region, the first one first; fewer than two if fewer nodes answer. */
  public List<ReportingNode> ofRegion(String region) {
    return regionOrder(region).stream().limit(OWNERS).toList();
  }

  public Rank rankAtSite(NodeId node, String site) {
    return rank(node, ofSite(site));
  }

  public Rank rankInRegion(NodeId node, String region) {
    return rank(node, ofRegion(region));
  }

  private static Rank rank(NodeId node, List<ReportingNode> owners) {
    int index = owners.stream().map(ReportingNode::id).toList().indexOf(node);
    return index < 0 ? Rank.NONE : index == 0 ? Rank.FIRST : Rank.SECOND;
  }

  /** The nodes of a site that answer, in the order in which they become its owners. */
  public List<ReportingNode> siteOrder(String site) {
    Comparator<ReportingNode> narrowLast =
        Comparator.comparing(node -> fleet.narrow().test(node.id()));
    return siteOrders.computeIfAbsent(
        site,
        same -> answering(site).sorted(narrowLast.thenComparing(byHash("site " + site))).toList());
  }

  /** The nodes of a region that answer, in the order in which they become its owners. */
  public List<ReportingNode> regionOrder(String region) {
    return regionOrders.computeIfAbsent(region, this::orderRegion);
  }

  /**
   * The nodes that keep the history of a region: its owners, and a node outside of it if the region
   * is a single site. That site's history can then be read while the site is away, when a second
   * node outside takes a copy. A leaf takes none: it sees no other leaf, so each would choose
   * itself.
   */
  public List<ReportingNode> keepersOf(String region) {
    return keepersByRegion.computeIfAbsent(region, this::chooseKeepers);
  }

  private List<ReportingNode> chooseKeepers(String region) {
    List<ReportingNode> keepers = new ArrayList<>(ofRegion(region));
    if (sitesIn(region).size() == 1 && !needsHelp(region)) {
      Predicate<ReportingNode> isOutside = node -> !regionOf(node.site()).equals(region);
      boolean enough = wellConnected.stream().filter(isOutside).limit(OWNERS).count() == OWNERS;
      (enough ? wellConnected.stream() : sites.keySet().stream().flatMap(this::answering))
          .filter(isOutside)
          .filter(node -> !isLeaf(node.site()))
          .sorted(bySuitability().thenComparing(byHash("outside " + region)))
          .limit(Math.max(1, OWNERS - keepers.size()))
          .forEach(keepers::add);
    }
    return List.copyOf(keepers);
  }

  private List<ReportingNode> orderRegion(String region) {
    Comparator<ReportingNode> bySuitability =
        Comparator.comparingInt(this::rankOf)
            .thenComparing(node -> !regionOf(node.site()).equals(region))
            .thenComparing(bySuitability());
    List<ReportingNode> order =
        new ArrayList<>(sitesIn(region).stream().flatMap(this::answering).toList());
    if (needsHelp(region)) {
      order.removeIf(node -> isLeaf(node.site()));
      wellConnected.stream()
          .filter(node -> !regionOf(node.site()).equals(region))
          .forEach(order::add);
    }
    order.sort(bySuitability.thenComparing(byHash("region " + region)));
    for (int i = 1; i < order.size(); i++) {
      if (!order.get(i).site().equals(order.get(0).site())) {
        if (bySuitability.compare(order.get(i), order.get(1)) == 0) {
          order.add(1, order.remove(i));
        }
        break;
      }
    }
    return List.copyOf(order);
  }

  /** The smaller site counts as the one behind the links if two have as many metered links. */
  private Comparator<ReportingNode> bySuitability() {
    return Comparator.comparingInt(this::rankOf)
        .thenComparingLong(node -> meteredLinks(node.site()))
        .thenComparingInt(
            node -> meteredLinks(node.site()) == 0 ? 0 : -nodesAt(node.site()).size());
  }

  private long meteredLinks(String site) {
    return meteredLinks.computeIfAbsent(
        site,
        same ->
            sites.keySet().stream()
                .filter(other -> !isLeaf(other))
                .limit(MAX_COUNTED_SITES)
                .filter(other -> isMetered(site, other))
                .count());
  }

  private Stream<ReportingNode> answering(String site) {
    return nodesAt(site).stream().filter(ReportingNode::present);
  }

  private static Comparator<ReportingNode> byHash(String scope) {
    return Comparator.comparingLong(
        node -> new SplittableRandom(node.id().prefix() ^ scope.hashCode()).nextLong());
  }
}
