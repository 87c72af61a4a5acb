// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.RelayAdvice;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.SimUplink;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The gossip of a head office of three nodes, and of ships with one node and twenty models each.
 * The ships are leaves behind satellite links. Not thread-safe.
 */
final class SimulatedFleet {
  private static final String OFFICE = "hq";
  private static final int OFFICE_NODES = 3;
  private static final int MODELS = 20;
  private static final Duration SATELLITE_DELAY = Duration.ofMillis(300);

  private final Simulation simulation;
  private final boolean behindNats;
  private final Map<NodeId, String> sites = new TreeMap<>();
  private final List<SimUplink> uplinks = new ArrayList<>();
  private final List<Endpoint> seeds = new ArrayList<>();

  /** Starts the head office. */
  SimulatedFleet(long seed, boolean behindNats) {
    this.behindNats = behindNats;
    simulation = new Simulation(seed, GossipConfig.defaults());
    simulation.withoutTrace();
    simulation.network().topology(Topology.lan(seed));
    for (int i = 0; i < OFFICE_NODES; i++) {
      seeds.add(Simulation.endpointOf(OFFICE + i));
    }
    startOffice();
  }

  Simulation simulation() {
    return simulation;
  }

  /** Starts the nodes of the head office, or restarts them. */
  void startOffice() {
    for (int i = 0; i < OFFICE_NODES; i++) {
      start(OFFICE + i, OFFICE, List.of())
          .keepStreamsOf(node -> behindNats && !OFFICE.equals(sites.get(node)));
    }
  }

  List<SimNode> office() {
    return seeds.stream().map(seed -> simulation.node(seed.host()).orElseThrow()).toList();
  }

  /** Starts more ships, ten in a second. */
  void addShips(int count) {
    for (int i = 0; i < count; i++) {
      SimUplink uplink = new SimUplink();
      uplink.delay(SATELLITE_DELAY);
      String name = "ship" + uplinks.size();
      simulation.network().uplink(name, uplink);
      simulation.network().dialOutOnly(name, behindNats);
      uplinks.add(uplink);
      startShip(uplinks.size() - 1, List.of());
      simulation.run(Duration.ofMillis(100));
    }
  }

  /** Starts or restarts the node of a ship, with further seeds. */
  void startShip(int number, List<Endpoint> moreSeeds) {
    start("ship" + number, "ship" + number, moreSeeds)
        .adviseRelays(new RelayAdvice(behindNats, new TreeSet<>()));
  }

  SimNode ship(int number) {
    return simulation.node("ship" + number).orElseThrow();
  }

  SimUplink uplink(int number) {
    return uplinks.get(number);
  }

  /** The number of ships that every node of the office sees alive, and that see all of them so. */
  int shipsInContact() {
    List<SimNode> office = office();
    return (int)
        IntStream.range(0, uplinks.size())
            .mapToObj(this::ship)
            .filter(ship ->
                office.stream()
                    .allMatch(node ->
                        node.statusOf(ship) == Member.Status.ALIVE
                            && ship.statusOf(node) == Member.Status.ALIVE
                            && ship.incarnationOf(node.id()) >>> Integer.SIZE == node.bootEpoch()))
            .count();
  }

  /**
   * Lets every fourth ship lose its link for two minutes and return, four times in twelve minutes.
   * Returns the mean bytes per second on the uplink of each ship that stayed.
   */
  DoubleSummaryStatistics bytesPerSecondWhileOthersComeAndGo() {
    long[] before = uplinks.stream().mapToLong(SimUplink::bytes).toArray();
    long startNanos = simulation.nowNanos();
    for (int round = 0; round < 4; round++) {
      setLossOfEveryFourth(1);
      simulation.run(Duration.ofMinutes(2));
      setLossOfEveryFourth(0);
      simulation.run(Duration.ofMinutes(1));
    }
    double seconds = (simulation.nowNanos() - startNanos) / 1e9;
    return IntStream.range(0, before.length)
        .filter(i -> i % 4 != 3)
        .mapToDouble(i -> (uplink(i).bytes() - before[i]) / seconds)
        .summaryStatistics();
  }

  private void setLossOfEveryFourth(double loss) {
    for (int i = 3; i < uplinks.size(); i += 4) {
      SimUplink uplink = uplink(i);
      simulation.after(Duration.ofMillis(i * 7_919L % 20_000), () -> uplink.loss(loss));
    }
  }

  private SimNode start(String host, String site, List<Endpoint> moreSeeds) {
    sites.put(SimNode.idOf(host), site);
    NodeState plain = Simulation.stateOf(host);
    SortedMap<String, String> labels = new TreeMap<>(plain.labels());
    labels.put("site", site);
    List<Residency> models =
        IntStream.range(0, MODELS)
            .mapToObj(
                i -> new Residency("model-" + (10 + i), 1, "0".repeat(64), Residency.State.READY))
            .toList();
    SimNode node =
        simulation.start(
            host,
            new NodeState(plain.mesh(), plain.api(), labels, models),
            Stream.concat(seeds.stream(), moreSeeds.stream()).toList());
    node.setLinks(new Links(site));
    return node;
  }

  private final class Links implements SiteLinks {
    private final String ownSite;

    Links(String ownSite) {
      this.ownSite = ownSite;
    }

    @Override
    public String siteOf(NodeId node) {
      return sites.getOrDefault(node, "");
    }

    @Override
    public boolean isMetered(NodeId peer) {
      return !siteOf(peer).equals(ownSite);
    }

    @Override
    public boolean isLeaf(String site) {
      return !site.equals(OFFICE);
    }

    @Override
    public OptionalLong version() {
      return OptionalLong.of(0);
    }
  }
}
