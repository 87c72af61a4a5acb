// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The policy constraints on where a request may run and be relayed, combined from the matching
 * {@code Route} and {@code Site} resources. A rule excludes a node whose location is unknown.
 *
 * @param zones the allowed residency zones; empty for any
 * @param tiers the tiers that may run the request; empty for any
 * @param minSecurityLevel the minimum physical security of every node on the path, 0 to 4
 * @param latencyBounds the maximum estimated latency in nanoseconds, by tier; other tiers are
 *     unbounded
 * @param cheapest true to allow only the holders with the lowest link price
 * @param leastEnergy true to allow only the holders with the lowest energy weight; applied after
 *     {@code cheapest}
 * @param loadOnDemand true if a cold holder may load the model for the request
 * @param closed the reason why the request may not run anywhere now; empty if it may
 * @param encrypted true if every node on the path must keep its data on an encrypted device
 * @param subject what every node on the path needs the rights for; null if no node has limits
 */
public record RouteRules(
    List<String> zones,
    List<String> tiers,
    int minSecurityLevel,
    SortedMap<String, Long> latencyBounds,
    boolean cheapest,
    boolean leastEnergy,
    boolean loadOnDemand,
    String closed,
    boolean encrypted,
    @Nullable Subject subject) {
  /** No constraints. */
  public static final RouteRules NONE = new RouteRules(List.of(), List.of(), 0);

  /** Matches no place. Represents an empty intersection, since an empty list allows all. */
  private static final List<String> NOWHERE = List.of("(none)");

  public RouteRules {
    zones = List.copyOf(zones);
    tiers = List.copyOf(tiers);
    latencyBounds =
        latencyBounds.isEmpty()
            ? Collections.emptySortedMap()
            : Collections.unmodifiableSortedMap(new TreeMap<>(latencyBounds));
  }

  /**
   * The requests that rules are for.
   *
   * @param tenant empty for a caller without one; null if the tenant does not matter, as for a
   *     model's files; {@link #EVERY_TENANT} if the node must serve all
   */
  public record Subject(@Nullable String tenant, String model) {
    /** No tenant has this name, so only a node without a list of tenants may serve it. */
    public static final String EVERY_TENANT = "*";
  }

  /** Creates rules that ask for no rights. */
  public RouteRules(
      List<String> zones,
      List<String> tiers,
      int minSecurityLevel,
      SortedMap<String, Long> latencyBounds,
      boolean cheapest,
      boolean leastEnergy,
      boolean loadOnDemand,
      String closed,
      boolean encrypted) {
    this(
        zones,
        tiers,
        minSecurityLevel,
        latencyBounds,
        cheapest,
        leastEnergy,
        loadOnDemand,
        closed,
        encrypted,
        null);
  }

  /** Creates rules that allow unencrypted devices. */
  public RouteRules(
      List<String> zones,
      List<String> tiers,
      int minSecurityLevel,
      SortedMap<String, Long> latencyBounds,
      boolean cheapest,
      boolean leastEnergy,
      boolean loadOnDemand,
      String closed) {
    this(
        zones,
        tiers,
        minSecurityLevel,
        latencyBounds,
        cheapest,
        leastEnergy,
        loadOnDemand,
        closed,
        false);
  }

  /** Creates location rules without loading on demand. */
  public RouteRules(List<String> zones, List<String> tiers, int minSecurityLevel) {
    this(zones, tiers, minSecurityLevel, Collections.emptySortedMap(), false, false, false, "");
  }

  /** Tests whether these rules keep a request from every place that the others keep it from. */
  public boolean confinesLike(RouteRules others) {
    RouteRules both = and(others);
    return both.zones.equals(zones)
        && both.tiers.equals(tiers)
        && both.minSecurityLevel == minSecurityLevel
        && both.encrypted == encrypted
        && both.closed.equals(closed);
  }

  /** Returns a copy that does or does not require encrypted devices. */
  public RouteRules requiringEncryption(boolean required) {
    return copyWith(loadOnDemand, closed, required, subject);
  }

  /** Returns a copy that allows or forbids loading on demand. */
  public RouteRules loadingOnDemand(boolean may) {
    return copyWith(may, closed, encrypted, subject);
  }

  /** Returns a copy that excludes all nodes for the given reason, unless the reason is empty. */
  public RouteRules closedFor(String why) {
    return copyWith(loadOnDemand, why, encrypted, subject);
  }

  /** Returns a copy that asks for the rights to another subject, or for none. */
  public RouteRules about(@Nullable Subject other) {
    return Objects.equals(subject, other) ? this : copyWith(loadOnDemand, closed, encrypted, other);
  }

  private RouteRules copyWith(
      boolean mayLoad, String why, boolean required, @Nullable Subject about) {
    return new RouteRules(
        zones,
        tiers,
        minSecurityLevel,
        latencyBounds,
        cheapest,
        leastEnergy,
        mayLoad,
        why,
        required,
        about);
  }

  /** Returns a copy that asks for the right to the model, and to no tenant. */
  public RouteRules forAnyTenant() {
    return subject == null ? this : about(new Subject(null, subject.model()));
  }

  /**
   * Combines two rule sets so that both apply. Either may allow loading on demand. They must be
   * about one subject, if both have one.
   */
  public RouteRules and(RouteRules other) {
    SortedMap<String, Long> bounds = new TreeMap<>(latencyBounds);
    for (Map.Entry<String, Long> bound : other.latencyBounds.entrySet()) {
      bounds.merge(bound.getKey(), bound.getValue(), Math::min);
    }
    return new RouteRules(
        intersect(zones, other.zones),
        intersect(tiers, other.tiers),
        Math.max(minSecurityLevel, other.minSecurityLevel),
        bounds,
        cheapest || other.cheapest,
        leastEnergy || other.leastEnergy,
        loadOnDemand || other.loadOnDemand,
        closed.isEmpty() ? other.closed : closed,
        encrypted || other.encrypted,
        subject == null ? other.subject : subject);
  }

  private static List<String> intersect(List<String> some, List<String> others) {
    if (some.isEmpty() || others.isEmpty()) {
      return some.isEmpty() ? others : some;
    }
    List<String> common = some.stream().filter(others::contains).toList();
    return common.isEmpty() ? NOWHERE : common;
  }

  /** Returns the rule that forbids passing through a place, or null. */
  public @Nullable String checkTransit(Place place) {
    if (!closed.isEmpty()) {
      return closed;
    }
    if (!zones.isEmpty() && !zones.contains(place.zone())) {
      return "residencyZones " + zones + " exclude zone '" + place.zone() + "'";
    }
    if (encrypted && !place.encrypted()) {
      return "residencyZones require an encrypted device, and it reports none";
    }
    if (place.securityLevel() < minSecurityLevel) {
      return "minSecurityLevel " + minSecurityLevel + " is above its " + place.securityLevel();
    }
    return subject == null ? null : place.rights().denialReason(subject.tenant(), subject.model());
  }

  /** Returns the rule that forbids passing through a node, or null. */
  public @Nullable String checkTransit(ClusterView view, NodeId node) {
    return checkTransit(view.node(node).map(NodeView::place).orElse(Place.UNKNOWN));
  }

  /**
   * Returns the rule that forbids every relay to a node, or null. Those are the one that its
   * reachability names, or else its {@linkplain ClusterView#relays relays}.
   */
  public @Nullable String checkRelays(ClusterView view, NodeId node) {
    List<NodeId> relays =
        view.node(node).map(NodeView::reachability).orElse(null) instanceof Reachability.Via via
            ? List.of(via.relay())
            : view.relays(node, this);
    String denialReason = null;
    for (NodeId relay : relays) {
      String forbidden = checkTransit(view, relay);
      if (forbidden == null) {
        return null;
      }
      denialReason = "behind the relay " + view.name(relay) + ": " + forbidden;
    }
    return denialReason;
  }

  /** Returns the rule that forbids running at a place, or null. */
  public @Nullable String checkRun(Place place) {
    if (!tiers.isEmpty() && !tiers.contains(place.tier())) {
      return "tiers " + tiers + " exclude tier '" + place.tier() + "'";
    }
    return checkTransit(place);
  }

  /**
   * Returns the latency bound that an estimate exceeds, or null. A node without a tier gets the
   * strictest bound.
   */
  public @Nullable String checkLatency(Place place, Estimate estimate) {
    if (latencyBounds.isEmpty()) {
      return null;
    }
    Long bound =
        place.tier().isEmpty()
            ? Collections.min(latencyBounds.values())
            : latencyBounds.get(place.tier());
    return bound == null || estimate.totalNanos() <= bound
        ? null
        : "latencyBounds of tier '%s' are %d ms, and it would take about %d ms"
            .formatted(place.tier(), bound / 1_000_000, estimate.totalNanos() / 1_000_000);
  }
}
