// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.v1.BackgroundUse;
import io.rhizome.v1.NodeInventory;
import io.rhizome.v1.SiteLink;
import java.util.function.Supplier;

/** The node's power draw, and the traffic and cost of its links, read when scraped. */
public final class SiteMetrics implements MultiCollector {
  private final Labels site;
  private final Supplier<NodeInventory> inventory;

  public SiteMetrics(String site, Supplier<NodeInventory> inventory) {
    this.site = Labels.of("site", site);
    this.inventory = inventory;
  }

  @Override
  public MetricSnapshots collect() {
    var bytes = counter("rhizome_link_bytes", "Bytes between this node and another site");
    var background =
        counter("rhizome_link_background_bytes", "IP bytes on a link that no client asked for");
    var thin = gauge("rhizome_link_thin", "1 if a link was measured to be thin");
    var requests = counter("rhizome_link_requests", "Attempts that this node sent to another site");
    var cost = counter("rhizome_link_cost", "Cost of this node's bytes on a link");
    var monthBytes = gauge("rhizome_link_month_bytes", "Bytes of all nodes on a link this month");
    var monthCost = gauge("rhizome_link_month_cost", "Cost of a link this month");
    var cap = gauge("rhizome_link_monthly_cap_bytes", "Monthly cap of a link");
    var watts = gauge("rhizome_power_watts", "Power draw of this machine");
    NodeInventory now = inventory.get();
    for (SiteLink link : now.getLinksList()) {
      Labels ends = site.add("to", link.getTo());
      if (link.getMonthBytes() >= 0) {
        monthBytes.dataPoint(level(ends, link.getMonthBytes()));
      }
      if (link.getMonthlyCapBytes() >= 0) {
        cap.dataPoint(level(ends, link.getMonthlyCapBytes()));
      }
      if (link.getTo().equals(SiteFacts.ALL_SITES)) {
        continue; // The other links have its bytes and its cost.
      }
      bytes.dataPoint(count(ends.add("direction", "out"), link.getSentBytes()));
      bytes.dataPoint(count(ends.add("direction", "in"), link.getReceivedBytes()));
      for (BackgroundUse use : link.getBackgroundList()) {
        background.dataPoint(count(ends.add("kind", use.getKind()), use.getBytes()));
      }
      thin.dataPoint(level(ends, link.getLinkClass().endsWith("THIN") ? 1 : 0));
      requests.dataPoint(count(ends, link.getRequests()));
      cost.dataPoint(count(ends, link.getCost()));
      if (link.getMonthBytes() >= 0) {
        monthCost.dataPoint(level(ends, link.getMonthCost()));
      }
    }
    if (now.getWatts() > 0) {
      watts.dataPoint(level(site, now.getWatts()));
    }
    return MetricSnapshots.of(
        bytes.build(),
        background.build(),
        thin.build(),
        requests.build(),
        cost.build(),
        monthBytes.build(),
        monthCost.build(),
        cap.build(),
        watts.build());
  }

  static CounterSnapshot.Builder counter(String name, String help) {
    return CounterSnapshot.builder().name(name).help(help);
  }

  static GaugeSnapshot.Builder gauge(String name, String help) {
    return GaugeSnapshot.builder().name(name).help(help);
  }

  static CounterDataPointSnapshot count(Labels labels, Number value) {
    return CounterDataPointSnapshot.builder().labels(labels).value(value.doubleValue()).build();
  }

  static GaugeDataPointSnapshot level(Labels labels, Number value) {
    return GaugeDataPointSnapshot.builder().labels(labels).value(value.doubleValue()).build();
  }
}
