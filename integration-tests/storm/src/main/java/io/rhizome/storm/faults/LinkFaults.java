// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.simulator.SimUplink;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** Links that carry nothing, carry one way only, are thin, or end at a NAT. */
public final class LinkFaults {
  private static final long THIN_BITS_PER_SECOND = 256_000;
  private static final double THIN_LOSS = 0.02;

  /** The number of lasting faults that cut each direction of a link, by its hosts' names. */
  private final Map<List<String>, Integer> cuts = new HashMap<>();

  private final Set<String> thin = new HashSet<>();
  private final Set<String> hidden = new HashSet<>();

  public Map<String, Fault> all() {
    return Map.of(
        "cut-site",
        this::cutSite,
        "cut-node",
        this::cutNode,
        "one-way",
        this::cutOneWay,
        "broken-link",
        this::breakLink,
        "thin-link",
        this::thinUplink,
        "nat",
        this::hideSite,
        "proxy-only",
        new ProxyFault(this));
  }

  /** Returns the faults for which a mesh has the links. */
  public Map<String, Fault> possibleIn(Mesh mesh) {
    if (mesh.isSparse()) {
      // A proxy would reach all nodes.
      Map<String, Fault> faults = new HashMap<>(all());
      faults.remove("proxy-only");
      return faults;
    }
    if (mesh.sites().size() > 1) {
      Map<String, Fault> faults = new HashMap<>(all());
      faults.put("lost-detour", new LostDetour(this));
      return faults;
    }
    return mesh.nodes().size() > 1
        ? Map.of("cut-node", this::cutNode, "proxy-only", new ProxyFault(this))
        : Map.of();
  }

  private Optional<Outage> cutSite(Stage stage, Random random) {
    String site = site(stage, random);
    // A machine that has yet to join is behind the site's uplink too.
    List<MeshNode> side =
        stage.mesh().nodes().stream().filter(node -> node.site().equals(site)).toList();
    return Optional.of(
        isolate(stage, "site " + site + " is cut off", side)
            .namedBy(ProcessFaults.names(stage.at(site))));
  }

  private Optional<Outage> cutNode(Stage stage, Random random) {
    return Stage.pick(stage.members(), random)
        .map(node ->
            isolate(stage, node + " is cut off", List.of(node)).namedBy(List.of(node.name())));
  }

  private Outage isolate(Stage stage, String text, List<MeshNode> side) {
    return cutBothWays(stage, text, side, others(stage, side));
  }

  /** Leaves a node only the tunnels of its proxy. The cure first runs a step of the caller. */
  Outage cutAllButProxy(Stage stage, MeshNode node, Runnable beforeCure) {
    List<MeshNode> side = List.of(node);
    List<MeshNode> rest = others(stage, side);
    List<List<String>> links = new ArrayList<>(linksBetween(side, rest));
    links.addAll(linksBetween(rest, side));
    links.removeIf(link -> link.contains(ProxyFault.proxyOf(node)));
    return cut(stage, node + " reaches only a proxy", links, beforeCure).cuts(side, rest);
  }

  private static List<MeshNode> others(Stage stage, List<MeshNode> side) {
    return stage.mesh().nodes().stream().filter(node -> !side.contains(node)).toList();
  }

  private Optional<Outage> cutOneWay(Stage stage, Random random) {
    String from = site(stage, random);
    String to = site(stage, random);
    boolean linked =
        stage.at(from).stream()
            .anyMatch(
                one -> stage.at(to).stream().anyMatch(other -> stage.mesh().hasLink(one, other)));
    return from.equals(to) || (stage.mesh().isSparse() && !linked)
        ? Optional.empty()
        : Optional.of(
            cut(
                    stage,
                    "nothing passes from site " + from + " to site " + to,
                    linksBetween(stage.at(from), stage.at(to)),
                    () -> {})
                .cuts(stage.at(from), stage.at(to))
                .namedBy(ProcessFaults.names(stage.at(from)))
                .namedBy(ProcessFaults.names(stage.at(to))));
  }

  private Optional<Outage> breakLink(Stage stage, Random random) {
    List<MeshNode> nodes = new ArrayList<>(stage.members());
    Collections.shuffle(nodes, random);
    MeshNode first = nodes.get(0);
    nodes.removeIf(node -> !stage.mesh().hasLink(first, node));
    return Optional.of(breakLink(stage, first, nodes.get(1)));
  }

  Outage breakLink(Stage stage, MeshNode one, MeshNode other) {
    String text = "the link between " + one + " and " + other + " is broken";
    return cutBothWays(stage, text, List.of(one), List.of(other))
        .namedBy(List.of(one.name(), other.name()));
  }

  private Outage cutBothWays(Stage stage, String text, List<MeshNode> one, List<MeshNode> other) {
    List<List<String>> links = new ArrayList<>(linksBetween(one, other));
    links.addAll(linksBetween(other, one));
    return cut(stage, text, links, () -> {}).cuts(one, other);
  }

  /** Lists the links that carry bytes from some nodes to others, also in a tunnel of either. */
  private static List<List<String>> linksBetween(List<MeshNode> from, List<MeshNode> to) {
    List<List<String>> links = new ArrayList<>();
    for (MeshNode one : from) {
      for (MeshNode other : to) {
        links.add(List.of(one.name(), other.name()));
        links.add(List.of(ProxyFault.proxyOf(one), other.name()));
        links.add(List.of(one.name(), ProxyFault.proxyOf(other)));
      }
    }
    return links;
  }

  private Outage cut(Stage stage, String text, List<List<String>> links, Runnable beforeCure) {
    count(stage, links, 1);
    return new Outage(
        "link",
        text,
        () -> {
          beforeCure.run();
          count(stage, links, -1);
        });
  }

  private void count(Stage stage, List<List<String>> links, int change) {
    for (List<String> link : links) {
      int faults = cuts.merge(link, change, Integer::sum);
      links(stage).loss(link.get(0), link.get(1), faults > 0 ? 1 : 0);
    }
  }

  private Optional<Outage> thinUplink(Stage stage, Random random) {
    String site = site(stage, random);
    if (!thin.add(site)) {
      return Optional.empty();
    }
    SimUplink uplink = stage.mesh().uplink(site);
    uplink.bandwidth(THIN_BITS_PER_SECOND, Duration.ofSeconds(1));
    uplink.delay(Duration.ofMillis(50 + random.nextInt(250)));
    uplink.loss(THIN_LOSS);
    return Optional.of(
        new Outage(
            "thin",
            "the uplink of site " + site + " is thin",
            () -> {
              uplink.bandwidth(0, Duration.ZERO);
              uplink.delay(Mesh.UPLINK_DELAY);
              uplink.loss(0);
              thin.remove(site);
            }));
  }

  /** Keeps one site open, because nodes behind NATs need a node that they can reach. */
  private Optional<Outage> hideSite(Stage stage, Random random) {
    String site = site(stage, random);
    if (hidden.size() + 1 == stage.mesh().sites().size() || !hidden.add(site)) {
      return Optional.empty();
    }
    List<MeshNode> nodes = stage.at(site);
    nodes.forEach(node -> links(stage).dialOutOnly(node.name(), true));
    return Optional.of(
        new Outage(
                "nat",
                "site " + site + " is behind a NAT",
                () -> {
                  nodes.forEach(node -> links(stage).dialOutOnly(node.name(), false));
                  hidden.remove(site);
                })
            .hides(nodes));
  }

  private static String site(Stage stage, Random random) {
    return Stage.pick(stage.mesh().sites(), random).orElseThrow();
  }

  private static SimNetwork links(Stage stage) {
    return stage.world().network().links();
  }
}
