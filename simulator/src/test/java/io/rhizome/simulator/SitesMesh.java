// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.invariant.Convergence;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** A simulated mesh of sites, each with a LAN and one uplink. */
final class SitesMesh {
  final Simulation simulation;

  /** Every death of a running node, as "observer: member". */
  final List<String> falseDeaths = new ArrayList<>();

  /** Decides whether a node of the first site takes its link to the second for metered. */
  BiPredicate<String, String> metered = (from, to) -> false;

  /** Decides whether a site is a leaf. */
  Predicate<String> leaves = site -> false;

  private final Map<NodeId, String> siteOf = new TreeMap<>();
  private final Map<String, SimUplink> uplinks = new TreeMap<>();
  private final List<Endpoint> seeds = new ArrayList<>();

  SitesMesh(long seed) {
    simulation = new Simulation(seed, GossipConfig.defaults());
    simulation.withoutTrace();
    simulation.network().topology(Topology.lan(seed));
    simulation.onEvent((observer, event) -> {
      if (event instanceof SwimEvent.Died died) {
        simulation
            .node(died.id())
            .filter(SimNode::isRunning)
            .ifPresent(node -> falseDeaths.add(observer.host() + ": " + node.host()));
      }
    });
  }

  /** Meters all links of one site, at both ends. */
  void meter(String site) {
    metered = (from, to) -> from.equals(site) || to.equals(site);
  }

  SimUplink uplink(String site) {
    return uplinks.computeIfAbsent(
        site,
        name -> {
          SimUplink uplink = new SimUplink();
          uplink.delay(Duration.ofMillis(40));
          return uplink;
        });
  }

  /** Starts the nodes of a site. The first node of every site is a seed for later nodes. */
  void addSite(String site, int nodes) {
    for (int i = 0; i < nodes; i++) {
      SimNode node = start(site, site + "-" + i);
      if (i == 0) {
        seeds.add(node.endpoint());
      }
    }
  }

  SimNode start(String site, String host) {
    SimNode node = startUnaware(site, host);
    node.setLinks(
        new SiteLinks() {
          @Override
          public String siteOf(NodeId id) {
            return siteOf.getOrDefault(id, "");
          }

          @Override
          public boolean isMetered(NodeId peer) {
            return metered.test(site, siteOf(peer));
          }

          @Override
          public boolean isLeaf(String name) {
            return leaves.test(name);
          }
        });
    return node;
  }

  /** Starts a node that knows nothing of sites, and so runs plain SWIM as release 0.2 does. */
  SimNode startUnaware(String site, String host) {
    siteOf.put(SimNode.idOf(host), site);
    simulation.network().uplink(host, uplink(site));
    return simulation.start(host, Simulation.stateOf(host), List.copyOf(seeds));
  }

  /** The running nodes of a site, its speaker first. */
  List<SimNode> inside(String site) {
    return simulation.running().stream()
        .filter(node -> site.equals(siteOf.get(node.id())))
        .sorted(Comparator.comparing(SimNode::id))
        .toList();
  }

  List<SimNode> outside(String site) {
    return simulation.running().stream()
        .filter(node -> !site.equals(siteOf.get(node.id())))
        .toList();
  }

  /** Waits until all nodes agree, and then until the traffic of joining has subsided. */
  void settle() {
    awaitAgreement(Duration.ofSeconds(90));
    simulation.run(Duration.ofSeconds(60));
  }

  void awaitAgreement(Duration limit) {
    long end = simulation.nowNanos() + limit.toNanos();
    while (simulation.nowNanos() < end && Convergence.disagreement(simulation).isPresent()) {
      simulation.run(Duration.ofMillis(500));
    }
    assertThat(Convergence.disagreement(simulation)).as("seed %d", simulation.seed()).isEmpty();
  }

  void await(String what, Duration limit, BooleanSupplier condition) {
    assertThat(simulation.runUntil(limit, condition))
        .as("seed %d: %s within %s", simulation.seed(), what, limit)
        .isTrue();
  }

  /** Runs the mesh, and returns the mean traffic on a site's uplink in both directions together. */
  long bytesPerSecond(String site, Duration duration) {
    long before = uplink(site).bytes();
    simulation.run(duration);
    return (uplink(site).bytes() - before) / duration.toSeconds();
  }

  static boolean allSee(List<SimNode> observers, List<SimNode> members, Status status) {
    return observers.stream()
        .allMatch(observer -> members.stream().allMatch(node -> observer.statusOf(node) == status));
  }
}
