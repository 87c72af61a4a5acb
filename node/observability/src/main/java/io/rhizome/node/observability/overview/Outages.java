// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.google.common.collect.Lists;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.Outage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Pairs events into the times for which sites and nodes were away. Nobody records the death of the
 * last node, or the return of a node whose observers have restarted. So a node's own start and its
 * presence now count as evidence too.
 */
final class Outages {
  private static final String SITE = "site";
  private static final String NODE = "node";

  /** A site's outage stands for those of its nodes that begin and end within this time of it. */
  private static final long SAME_TIME_MILLIS = 120_000;

  private record Subject(String level, String name) {}

  private final List<Outage.Builder> found = new ArrayList<>();
  private final Map<Subject, Outage.Builder> open = new HashMap<>();

  /** The subjects that an event has shown to be up or away. */
  private final Set<Subject> seen = new HashSet<>();

  /** The sites whose open outage is a lost link, which the start of a node does not end. */
  private final Set<String> cutOff = new HashSet<>();

  /** The nodes whose latest event is a return, which an observer may record before the start. */
  private final Map<String, Long> returnedMillis = new HashMap<>();

  /** The returns of sites that only the start of a node has shown, and nobody has recorded. */
  private final List<MeshEvent> unrecordedReturns = new ArrayList<>();

  /** The first start of a node at each site that is cut off. */
  private final Map<String, Long> restartedMillis = new HashMap<>();

  /** The first start of a node elsewhere since each cut. */
  private final Map<String, Long> otherStartedMillis = new HashMap<>();

  private Outages() {}

  private static Outages read(List<MeshEvent> events) {
    Outages outages = new Outages();
    events.stream()
        .sorted(Comparator.comparingLong(MeshEvent::getTimeMillis))
        .forEach(outages::add);
    return outages;
  }

  /** Returns the events {@code site-returned} that are missing because their observers died too. */
  static List<MeshEvent> unrecordedReturns(List<MeshEvent> events) {
    return read(events).unrecordedReturns;
  }

  /** Returns the outages, the newest first. */
  static List<Outage> of(List<MeshEvent> events, ReportOwners now) {
    Outages outages = read(events);
    outages.open.values().forEach(outage -> outage.setOngoing(outages.isAway(outage, now)));
    List.copyOf(outages.open.values()).stream()
        .filter(outage -> outage.getLevel().equals(SITE) && !outage.getOngoing())
        .forEach(outage -> outages.endForgottenCut(outage.getSubject()));
    List<Outage> all = outages.found.stream().map(Outage.Builder::build).toList();
    List<Outage> ofSites = all.stream().filter(each -> each.getLevel().equals(SITE)).toList();
    return Lists.reverse(
        all.stream()
            .filter(each ->
                each.getLevel().equals(SITE)
                    || ofSites.stream().noneMatch(site -> covers(site, each)))
            .toList());
  }

  private void add(MeshEvent event) {
    Subject node = new Subject(NODE, event.getSubject());
    Subject site = new Subject(SITE, event.getSite());
    switch (event.getKind()) {
      case "node-died", "node-left" -> begin(node, event);
      case "site-away" -> begin(site, event);
      case "site-cut-off" -> {
        endForgottenCut(event.getSite());
        cutOff.add(event.getSite());
        begin(site, event);
      }
      case "site-returned", "site-reconnected" -> {
        forgetCut(event.getSite());
        unrecordedReturns.removeIf(each ->
            each.getSite().equals(event.getSite())
                && near(each.getTimeMillis(), event.getTimeMillis()));
        end(site, event, !seen.contains(site));
      }
      case "node-returned" -> {
        returnedMillis.put(node.name(), event.getTimeMillis());
        end(node, event, !seen.contains(node));
        endAbsenceOf(site, event);
      }
      case "node-started" -> {
        Long returned = returnedMillis.remove(node.name());
        boolean isRecorded = returned != null && near(returned, event.getTimeMillis());
        end(node, event, seen.contains(node) && !isRecorded);
        endAbsenceOf(site, event);
        cutOff.forEach(cut ->
            (cut.equals(event.getSite()) ? restartedMillis : otherStartedMillis)
                .putIfAbsent(cut, event.getTimeMillis()));
      }
      default -> {}
    }
    if (event.getKind().equals("node-died") || event.getKind().equals("node-left")) {
      seen.add(new Subject(NODE, event.getObserver()));
    }
  }

  private void begin(Subject subject, MeshEvent event) {
    seen.add(subject);
    open.computeIfAbsent(
        subject, any -> create(subject, event).setFromMillis(event.getTimeMillis()));
  }

  private void endAbsenceOf(Subject site, MeshEvent event) {
    if (open.containsKey(site) && !cutOff.contains(site.name())) {
      end(site, event, false);
      unrecordedReturns.add(
          event.toBuilder()
              .clearId()
              .setKind("site-returned")
              .setSubject(site.name())
              .setText("site " + site.name() + " is back")
              .build());
    }
  }

  /**
   * Ends a cut that is over, but whose site has restarted, and so has recorded no end. The last
   * node of a dying mesh takes itself for cut off. It has company again once it and another node
   * have started.
   */
  private void endForgottenCut(String site) {
    Long own = restartedMillis.get(site);
    if (own != null) {
      Long other = otherStartedMillis.get(site);
      Outage.Builder outage = open.remove(new Subject(SITE, site));
      if (outage != null && other != null) {
        outage.setToMillis(Math.max(own, other));
      }
      forgetCut(site);
    }
  }

  private void forgetCut(String site) {
    cutOff.remove(site);
    restartedMillis.remove(site);
    otherStartedMillis.remove(site);
  }

  /** Ends the open outage. {@code wasAway} is true if the event proves one that has no start. */
  private void end(Subject subject, MeshEvent event, boolean wasAway) {
    seen.add(subject);
    Outage.Builder outage = open.remove(subject);
    if (outage != null || wasAway) {
      (outage == null ? create(subject, event) : outage).setToMillis(event.getTimeMillis());
    }
  }

  private Outage.Builder create(Subject subject, MeshEvent event) {
    Outage.Builder outage =
        Outage.newBuilder()
            .setLevel(subject.level())
            .setSubject(subject.name())
            .setSite(event.getSite());
    found.add(outage);
    return outage;
  }

  private boolean isAway(Outage.Builder outage, ReportOwners now) {
    List<ReportingNode> nodes = now.nodesAt(outage.getSite());
    if (outage.getLevel().equals(NODE)) {
      return nodes.stream()
          .anyMatch(node -> node.name().equals(outage.getSubject()) && !node.present());
    }
    boolean isAlone =
        now.sites().stream()
            .filter(site -> !site.equals(outage.getSite()))
            .flatMap(site -> now.nodesAt(site).stream())
            .noneMatch(ReportingNode::present);
    return (!nodes.isEmpty() && nodes.stream().noneMatch(ReportingNode::present))
        || (cutOff.contains(outage.getSite()) && isAlone);
  }

  private static boolean covers(Outage site, Outage node) {
    return site.getSubject().equals(node.getSite())
        && near(site.getFromMillis(), node.getFromMillis())
        && near(site.getToMillis(), node.getToMillis());
  }

  private static boolean near(long someMillis, long otherMillis) {
    return Math.abs(someMillis - otherMillis) < SAME_TIME_MILLIS;
  }
}
