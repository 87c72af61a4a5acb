// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportOwners.Rank;
import io.rhizome.node.observability.reports.ReportingNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Turns changes of the membership into events. Not thread-safe.
 *
 * <p>Every node follows the changes, but only owners record them: a site's owners those of their
 * site, a region's owners all. A site that is cut off sees most of the mesh die. It records that as
 * one event about itself, so that the history does not blame the other sites.
 */
public final class MemberEvents {
  /**
   * Changes are judged together once none has followed for this long, or after the longest wait.
   */
  private static final long QUIET_MILLIS = 3_000;

  private static final long LONGEST_WAIT_MILLIS = 30_000;

  /** The deaths within this time are compared with the nodes that remain. */
  private static final long RECENT_MILLIS = 120_000;

  private static final int MAX_NAMED_SITES = 8;

  private final NodeId self;
  private final Set<NodeId> present = new HashSet<>();
  private final Map<NodeId, Change> away = new HashMap<>();
  private final Set<String> sitesAway = new HashSet<>();

  /** The nodes that were lost while this site was cut off, whose return is no event either. */
  private final Set<NodeId> outOfSight = new HashSet<>();

  private final List<Change> changes = new ArrayList<>();
  private boolean cutOff;

  /**
   * An event to record.
   *
   * @param absence the incarnation with which a node was lost, or 0. A node returns only with a
   *     higher one, so this tells its absences apart without a clock.
   */
  public record Observed(
      long timeMillis, String kind, String subject, String site, String text, long absence) {}

  private enum Turn {
    DIED("node-died", "stopped answering"),
    LEFT("node-left", "left the mesh"),
    RETURNED("node-returned", "is back");

    final String kind;
    final String predicate;

    Turn(String kind, String predicate) {
      this.kind = kind;
      this.predicate = predicate;
    }
  }

  private record Change(ReportingNode node, Turn turn, long timeMillis, long absence) {}

  public MemberEvents(NodeId self) {
    this.self = self;
  }

  /**
   * Takes the current view, and returns the events to record. Call every second.
   *
   * @param left tests whether an absent node left of its own accord
   * @param incarnations gives a node's incarnation in gossip, or 0 if it is unknown
   */
  public List<Observed> tick(
      long nowMillis,
      ReportOwners owners,
      Predicate<NodeId> left,
      ToLongFunction<NodeId> incarnations) {
    present.removeIf(node -> owners.node(node).isEmpty());
    away.keySet().removeIf(node -> owners.node(node).isEmpty());
    outOfSight.removeIf(node -> owners.node(node).isEmpty());
    ReportingNode me = owners.node(self).orElse(null);
    for (String site : owners.sites()) {
      // A leaf is not told of every incarnation at other sites, so it would differ from its peers.
      boolean told = me != null && (site.equals(me.site()) || !owners.isLeaf(me.site()));
      owners
          .nodesAt(site)
          .forEach(node -> follow(node, nowMillis, left, told ? incarnations : any -> 0));
    }
    if (me == null || changes.isEmpty() || !hasSettled(nowMillis)) {
      return List.of();
    }
    List<Observed> events = judge(me.site(), nowMillis, owners);
    changes.clear();
    boolean ownsRegion = owners.rankInRegion(self, owners.regionOf(me.site())) != Rank.NONE;
    boolean ownsSite = owners.rankAtSite(self, me.site()) != Rank.NONE;
    return events.stream()
        .filter(event -> ownsRegion || (ownsSite && event.site().equals(me.site())))
        .toList();
  }

  private void follow(
      ReportingNode node,
      long nowMillis,
      Predicate<NodeId> left,
      ToLongFunction<NodeId> incarnations) {
    if (node.present()) {
      Change loss = present.add(node.id()) ? away.remove(node.id()) : null;
      if (loss != null) {
        changes.add(new Change(node, Turn.RETURNED, nowMillis, loss.absence()));
      }
    } else if (present.remove(node.id())) {
      Turn turn = left.test(node.id()) ? Turn.LEFT : Turn.DIED;
      Change change = new Change(node, turn, nowMillis, incarnations.applyAsLong(node.id()));
      away.put(node.id(), change);
      changes.add(change);
    }
  }

  private boolean hasSettled(long nowMillis) {
    return Math.abs(nowMillis - changes.get(changes.size() - 1).timeMillis()) >= QUIET_MILLIS
        || nowMillis - changes.get(0).timeMillis() >= LONGEST_WAIT_MILLIS;
  }

  private List<Observed> judge(String ownSite, long nowMillis, ReportOwners owners) {
    List<Observed> events = new ArrayList<>();
    SortedSet<String> lostSites = lostSites(ownSite, nowMillis, owners);
    for (Change change : changes) {
      ReportingNode node = change.node();
      if (change.turn() == Turn.DIED && lostSites.contains(node.site())) {
        outOfSight.add(node.id());
        if (!cutOff) {
          cutOff = true;
          events.add(
              ofSite(change, "site-cut-off", ownSite, "lost contact with " + list(lostSites)));
        }
      } else if (change.turn() == Turn.RETURNED && outOfSight.remove(node.id())) {
        if (cutOff) {
          cutOff = false;
          events.add(ofSite(change, "site-reconnected", ownSite, "reaches other sites again"));
        }
      } else {
        addChange(events, change, owners);
      }
    }
    return events;
  }

  /** The other sites that died lately, if they are several and had most nodes; otherwise none. */
  private SortedSet<String> lostSites(String ownSite, long nowMillis, ReportOwners owners) {
    List<String> sites =
        away.values().stream()
            .filter(change ->
                change.turn() == Turn.DIED && nowMillis - change.timeMillis() < RECENT_MILLIS)
            .map(change -> change.node().site())
            .filter(site -> !site.equals(ownSite))
            .toList();
    SortedSet<String> distinct = new TreeSet<>(sites);
    boolean inMinority = !ownSite.isEmpty() && sites.size() > present.size() && distinct.size() > 1;
    // A leaf follows only the few sites of the core, so it is cut off once it has lost those.
    boolean loneLeaf =
        owners.isLeaf(ownSite)
            && present.stream()
                .flatMap(node -> owners.node(node).stream())
                .allMatch(node -> node.site().equals(ownSite));
    return inMinority || loneLeaf ? distinct : new TreeSet<>();
  }

  private void addChange(List<Observed> events, Change change, ReportOwners owners) {
    ReportingNode node = change.node();
    String site = node.site();
    String text =
        "node "
            + node.name()
            + (site.isEmpty() ? "" : " at site " + site)
            + " "
            + change.turn().predicate;
    if (change.turn() == Turn.RETURNED && sitesAway.remove(site)) {
      events.add(ofSite(change, "site-returned", site, "is back"));
    }
    events.add(
        new Observed(
            change.timeMillis(), change.turn().kind, node.name(), site, text, change.absence()));
    boolean empty = owners.nodesAt(site).stream().noneMatch(ReportingNode::present);
    if (change.turn() != Turn.RETURNED && empty && !site.isEmpty() && sitesAway.add(site)) {
      events.add(ofSite(change, "site-away", site, "is away: none of its nodes answers"));
    }
  }

  private static Observed ofSite(Change change, String kind, String site, String predicate) {
    return new Observed(change.timeMillis(), kind, site, site, "site " + site + " " + predicate, 0);
  }

  private static String list(SortedSet<String> sites) {
    return sites.size() > MAX_NAMED_SITES
        ? "most other sites"
        : "the sites " + String.join(", ", sites);
  }
}
