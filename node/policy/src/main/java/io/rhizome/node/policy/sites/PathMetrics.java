// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static io.rhizome.node.policy.sites.SiteMetrics.count;
import static io.rhizome.node.policy.sites.SiteMetrics.counter;
import static io.rhizome.node.policy.sites.SiteMetrics.gauge;
import static io.rhizome.node.policy.sites.SiteMetrics.level;

import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.transport.MeshChannels;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The lengths and failures of the paths to peers, read when scraped. No series names a peer. */
record PathMetrics(
    MeshChannels channels, Supplier<MembershipView> membership, LongSupplier nanoClock)
    implements MultiCollector {
  @Override
  public MetricSnapshots collect() {
    var peers =
        gauge("rhizome_path_peers", "Peers that are up, by the number of links on their path");
    var failures = counter("rhizome_path_failures", "Times that a path in use began to fail");
    int[] counts = countPeersByLinks();
    for (int links = 0; links < counts.length; links++) {
      peers.dataPoint(
          level(Labels.of("links", links == 0 ? "none" : Integer.toString(links)), counts[links]));
    }
    for (PathFault fault : PathFault.values()) {
      failures.dataPoint(
          count(
              Labels.of("fault", fault.name().toLowerCase(Locale.ROOT)),
              channels.paths().countFailures(fault)));
    }
    return MetricSnapshots.of(peers.build(), failures.build());
  }

  /** Index 0 counts the peers that are out of reach. */
  private int[] countPeersByLinks() {
    MembershipView view = membership.get();
    long nowNanos = nanoClock.getAsLong();
    int[] counts = new int[RelayPath.MAX_LINKS + 1];
    for (Member peer : view.members().values()) {
      if (peer.status().usable() && !peer.id().equals(view.self())) {
        int links =
            channels.isOutOfReach(peer.id())
                ? 0
                : channels.paths().relayPath(nowNanos, view, peer).size() + 1;
        counts[links]++;
      }
    }
    return counts;
  }
}
