// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.data.LatencyMatrix;
import io.rhizome.simulator.data.Position;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.scenario.MeshScenario;
import io.rhizome.simulator.scenario.SiteSetup;
import io.rhizome.simulator.scenario.TierSetup;
import io.rhizome.text.Excerpt;
import io.rhizome.text.Suggestions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The sites and machines of a scenario, and the round trips between them. Immutable. */
public final class MeshLayout {
  private static final long LAN_RTT_NANOS = 500_000;
  private static final int MAX_NAME_CHARS = 63;
  private static final List<String> DEFAULT_SITES = List.of("a", "b", "c");

  private final List<Location> sites = new ArrayList<>();
  private final List<Machine> machines = new ArrayList<>();
  private final SortedMap<String, Location> byName = new TreeMap<>();
  private final List<List<Machine>> machinesBySite = new ArrayList<>();
  private final MeshScenario.Latencies latencies;
  private final List<LatencyMatrix> matrices;

  /** The names in the scenario's own list of sites. */
  private final List<String> listed;

  /** The result of {@link #roundTrips} for the first matrix. */
  private final long[][] rttNanos;

  /** A site, with its position in {@link #sites}. */
  public record Location(int number, SiteSetup setup, TierSetup tier) {
    /** Returns the site's name. */
    public String name() {
      return setup.name();
    }

    int nodes() {
      return Objects.requireNonNullElse(setup.nodes(), tier.nodes());
    }

    long bitsPerSecond() {
      return Objects.requireNonNullElse(setup.bandwidth(), tier.bandwidth()).bitsPerSecond();
    }
  }

  /** A machine, with its position in {@link #machines}. The first of site a is named a-1. */
  public record Machine(int number, String name, Location site) {
    String host() {
      return "n" + number;
    }
  }

  MeshLayout(MeshScenario scenario, MeshInputs inputs, List<String> inGraph) {
    latencies = scenario.latencies();
    matrices = inputs.matrices();
    listed = scenario.sites().stream().map(SiteSetup::name).toList();
    for (SiteSetup setup : setups(scenario, inputs, inGraph)) {
      add(new Location(sites.size(), setup, scenario.tier(setup.tier())));
    }
    if (!inGraph.isEmpty()
        && (!scenario.workload().via().isEmpty()
            || sites.stream().anyMatch(site -> site.nodes() == 0))) {
      throw new IllegalArgumentException(
          "graph: clients send only to their own site; give each site a node, and remove workload.via");
    }
    if (machines.isEmpty()) {
      throw new IllegalArgumentException("sites: no site has a node; set nodes to 1 or more");
    }
    for (String tier : scenario.tiers().keySet()) {
      if (sites.stream().noneMatch(site -> site.setup().tier().equals(tier))) {
        throw new IllegalArgumentException(
            "tiers.%s: no site has this tier; add tier: %s to a site, whose default is edge"
                .formatted(tier, tier));
      }
    }
    rttNanos = computeRoundTrips(0);
  }

  /**
   * Returns the number of the matrix that holds this long after the warm-up. The series repeats.
   */
  int periodAt(long nanos) {
    Duration every = latencies.every();
    return every == null ? 0 : (int) (Math.max(0, nanos) / every.toNanos() % matrices.size());
  }

  /** Returns twice the delay from each site to each other, without jitter and queues. */
  long[][] roundTrips(int period) {
    return period == 0 ? rttNanos : computeRoundTrips(period);
  }

  private long[][] computeRoundTrips(int period) {
    int[] places =
        matrices.isEmpty()
            ? new int[0]
            : sites.stream().mapToInt(site -> place(period, site)).toArray();
    long[][] all = new long[sites.size()][sites.size()];
    for (Location from : sites) {
      for (Location to : sites) {
        if (from.number() == to.number()) {
          all[from.number()][to.number()] = LAN_RTT_NANOS;
          continue;
        }
        double millis =
            matrices.isEmpty()
                ? estimateMillis(from.setup(), to.setup())
                : measuredMillis(period, places[from.number()], places[to.number()]);
        all[from.number()][to.number()] =
            roundTripNanos(
                from, to, Double.isNaN(millis) ? millisOfOtherPeriod(period, from, to) : millis);
      }
    }
    return all;
  }

  /** Applies the scenario's scale and the delays of both uplinks to a round trip. */
  long roundTripNanos(Location from, Location to, double millis) {
    long uplinks = 2 * (from.setup().delay().toNanos() + to.setup().delay().toNanos());
    return Math.max(LAN_RTT_NANOS, Math.round(millis * 1e6 * latencies.scale()) + uplinks);
  }

  private int place(int period, Location site) {
    int place = matrices.get(period).number(site.name());
    if (place < 0) {
      throw unknown(
          field(site.name()), "place in the matrix", site.name(), matrices.get(period).names());
    }
    return place;
  }

  private double measuredMillis(int period, int from, int to) {
    LatencyMatrix matrix = matrices.get(period);
    return latencies.directed()
        ? matrix.directedMillis(from, to)
        : matrix.roundTripMillis(from, to);
  }

  /** Fills a gap that has no detour with the value of the latest matrix that has one. */
  private double millisOfOtherPeriod(int period, Location from, Location to) {
    for (int back = 1; back < matrices.size(); back++) {
      int other = Math.floorMod(period - back, matrices.size());
      double millis = measuredMillis(other, place(other, from), place(other, to));
      if (!Double.isNaN(millis)) {
        return millis;
      }
    }
    throw new IllegalArgumentException(
        "latencies: there is no round trip between %s and %s, and no detour; add it"
            .formatted(Excerpt.of(from.name()), Excerpt.of(to.name())));
  }

  /** Without sites of its own, a scenario has those of its matrix, or else of its trace. */
  private List<SiteSetup> setups(MeshScenario scenario, MeshInputs inputs, List<String> inGraph) {
    List<SiteSetup> given =
        Stream.concat(scenario.sites().stream(), inputs.places().stream()).toList();
    if (!inGraph.isEmpty()) {
      return setupsOfGraph(given, inGraph);
    }
    if (!given.isEmpty()) {
      return given;
    }
    List<String> names =
        !inputs.matrices().isEmpty()
            ? inputs.matrices().get(0).names()
            : inputs.trace().stream()
                .map(RecordedRequest::site)
                .filter(site -> !site.isEmpty())
                .distinct()
                .toList();
    return (names.isEmpty() ? DEFAULT_SITES : names).stream().map(SiteSetup::named).toList();
  }

  /**
   * Returns the sites of a graph in its order, as the scenario describes them or with the defaults.
   */
  private List<SiteSetup> setupsOfGraph(List<SiteSetup> given, List<String> names) {
    List<String> described = given.stream().map(SiteSetup::name).toList();
    for (String name : described) {
      if (!names.contains(name)) {
        throw unknown(field(name), "site in the graph", name, names);
      }
    }
    return Stream.concat(
            given.stream(),
            names.stream().filter(name -> !described.contains(name)).map(SiteSetup::named))
        .sorted(Comparator.comparingInt(site -> names.indexOf(site.name())))
        .toList();
  }

  /** Returns the field that describes a site, for a message. */
  private String field(String site) {
    return listed.contains(site) ? "sites[" + listed.lastIndexOf(site) + "]" : "sites";
  }

  private void add(Location site) {
    String name = Excerpt.of(site.name());
    if (byName.put(LatencyMatrix.key(site.name()), site) != null) {
      throw new IllegalArgumentException(
          field(site.name()) + ": " + name + " appears twice; rename one");
    }
    if (Stream.of(site.name(), site.setup().tier(), site.setup().region())
        .anyMatch(label -> label.length() > MAX_NAME_CHARS)) {
      throw new IllegalArgumentException(
          "sites: the name, tier and region of %s may have %d characters each; shorten them"
              .formatted(name, MAX_NAME_CHARS));
    }
    sites.add(site);
    for (int i = 1; i <= site.nodes(); i++) {
      machines.add(new Machine(machines.size(), site.name() + "-" + i, site));
    }
    machinesBySite.add(
        List.copyOf(machines.subList(machines.size() - site.nodes(), machines.size())));
    if (Math.max(sites.size(), machines.size()) > TierSetup.MAX_NODES) {
      throw new IllegalArgumentException(
          "sites: there are more than %d sites or nodes; use fewer".formatted(TierSetup.MAX_NODES));
    }
  }

  private double estimateMillis(SiteSetup one, SiteSetup other) {
    Position here = one.position();
    Position there = other.position();
    if ((here == null) != (there == null)) {
      throw new IllegalArgumentException(
          "sites: %s has no position, unlike others; add at: [latitude, longitude]"
              .formatted(Excerpt.of((here == null ? one : other).name())));
    }
    return here == null || there == null
        ? latencies.rtt().toNanos() / 1e6
        : here.roundTripMillis(there);
  }

  /** Returns the sites, in the scenario's order. */
  public List<Location> sites() {
    return Collections.unmodifiableList(sites);
  }

  /** Returns the machines, site by site. */
  public List<Machine> machines() {
    return Collections.unmodifiableList(machines);
  }

  List<Machine> machinesOf(Location site) {
    return machinesBySite.get(site.number());
  }

  /** Returns the round trip at the start, without jitter and queues. */
  public long rttNanos(Location one, Location other) {
    return (rttNanos[one.number()][other.number()] + rttNanos[other.number()][one.number()]) / 2;
  }

  /** Returns the nearest site with nodes, which may be the site itself. */
  Location nearestWithNodes(Location from) {
    return from.nodes() > 0
        ? from
        : sites.stream()
            .filter(site -> site.nodes() > 0)
            .min(Comparator.comparingLong(site -> rttNanos(from, site)))
            .orElseThrow();
  }

  Optional<Location> find(String name) {
    return Optional.ofNullable(byName.get(LatencyMatrix.key(name)));
  }

  /** Returns the site of this name; {@code field} starts the message if there is none. */
  Location site(String field, String name) {
    return find(name).orElseThrow(() -> unknown(field, "site", name, siteNames()));
  }

  /** Returns the sites that names of sites and tiers stand for. */
  List<Location> selectSites(String field, List<String> names) {
    return names.stream().flatMap(name -> select(field, "site or tier", name)).distinct().toList();
  }

  /** Returns the machines that names of nodes, sites and tiers stand for. */
  List<Machine> selectMachines(String field, List<String> names) {
    return names.stream().flatMap(name -> machines(field, name).stream()).distinct().toList();
  }

  /** Like {@link #selectMachines}, but each name must stand for a machine that can run models. */
  List<Machine> selectWorkers(String field, List<String> names) {
    for (String name : names) {
      if (machines(field, name).stream()
          .allMatch(machine -> machine.site().tier().workers() == 0)) {
        throw new IllegalArgumentException(
            "%s: %s has no workers, so it can hold no model; name another, or raise workers"
                .formatted(field, Excerpt.of(name)));
      }
    }
    return selectMachines(field, names);
  }

  private List<Machine> machines(String field, String name) {
    List<Machine> named = machines.stream().filter(node -> node.name().equals(name)).toList();
    if (!named.isEmpty() && find(name).isEmpty()) {
      return named;
    }
    List<Location> selected = select(field, "node, site or tier", name).toList();
    if (selected.stream().allMatch(site -> site.nodes() == 0)) {
      throw new IllegalArgumentException(
          "%s: %s has no nodes; name another, or raise nodes".formatted(field, Excerpt.of(name)));
    }
    return machines.stream()
        .filter(node -> selected.stream().anyMatch(site -> site.number() == node.site().number()))
        .toList();
  }

  private Stream<Location> select(String field, String what, String name) {
    List<Location> selected =
        find(name)
            .map(List::of)
            .orElseGet(
                () -> sites.stream().filter(site -> site.setup().tier().equals(name)).toList());
    if (selected.isEmpty()) {
      throw unknown(field, what, name, siteNames());
    }
    return selected.stream();
  }

  List<String> siteNames() {
    return sites.stream().map(Location::name).toList();
  }

  static IllegalArgumentException unknown(
      String field, String what, String name, List<String> known) {
    return new UnknownNameException(
        name,
        UnknownNameException.Source.SCENARIO,
        "%s: there is no %s %s; %s"
            .formatted(
                field,
                what,
                Excerpt.of(name),
                Suggestions.of(name, known)
                    .map(near -> "did you mean " + Excerpt.of(near) + "?")
                    .orElse("add it, or write a name such as " + Excerpt.of(known.get(0)))));
  }
}
