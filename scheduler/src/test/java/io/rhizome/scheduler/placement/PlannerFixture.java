// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placement.protocol.IntentRunner;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** A mesh that tests describe node by node. A node's site is the first letter of its name. */
public final class PlannerFixture implements PlacementView {
  public static final VersionKey MODEL = new VersionKey("m", 1);
  public static final ModelProfile PROFILE = new ModelProfile("onnx", 100, 200, true);

  public final Map<String, SiteFacts> sites = new TreeMap<>();
  private final Map<NodeId, Machine> machines = new LinkedHashMap<>();

  public static final class Machine implements IntentRunner.Host {
    public final String name;
    final SortedMap<String, String> labels = new TreeMap<>();
    final Map<VersionKey, Replica> replicas = new TreeMap<>();
    public final Map<VersionKey, Double> demand = new TreeMap<>();
    final List<VersionKey> jobs = new ArrayList<>();
    public final List<Move> begun = new ArrayList<>();
    Place place;
    public LoadHistory history = LoadHistory.NONE;
    public long memory = 1_000_000;
    long gpu;
    long disk = 1_000_000;
    int slots = 10;
    String engine = "onnx";
    boolean reporting = true;
    boolean draining;
    public boolean metered;
    public int dutyRank;
    public Member.Status status = Member.Status.ALIVE;

    Machine(String name) {
      this.name = name;
      place = new Place("", name.substring(0, 1), "", "", 0);
      labels.put("site", place.site());
    }

    public Machine has(Replica.State state) {
      return has(Replica.idle(MODEL, state, false, PROFILE));
    }

    public Machine has(Replica replica) {
      replicas.put(replica.key(), replica);
      return this;
    }

    @Override
    public NodeReport measure() {
      return NodeReport.of(
              new NodeResources(4, memory, 0, gpu, disk, slots, List.of(engine), 50, 10),
              draining,
              List.copyOf(replicas.values()),
              demand)
          .withHistory(history)
          .withJobs(jobs);
    }

    @Override
    public void begin(Move intent) {
      begun.add(intent);
    }
  }

  public static NodeId id(String name) {
    return NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
  }

  public static PlacementRule replicas(int min, int max, Quota... further) {
    List<Quota> quotas = new ArrayList<>(List.of(further));
    quotas.add(new Quota(labels -> true, min, max));
    return new PlacementRule(
        labels -> true,
        quotas,
        RouteRules.NONE,
        labels -> PlacementRule.DeviceKind.ANY,
        PlacementRule.Versions.CURRENT);
  }

  public static Quota atSite(String site, int min, int max) {
    return new Quota(labels -> site.equals(labels.get("site")), min, max);
  }

  public Machine node(String name) {
    return machines.computeIfAbsent(id(name), id -> new Machine(name));
  }

  void remove(String name) {
    machines.remove(id(name));
  }

  List<Machine> nodes() {
    return List.copyOf(machines.values());
  }

  public Machine node(NodeId id) {
    return Objects.requireNonNull(machines.get(id));
  }

  public PlacementPlan plan(PlacementRule rule) {
    List<PlacementNode> nodes = new ArrayList<>();
    machines.forEach((id, node) ->
        nodes.add(new PlacementNode(id, node.labels, node.place, node.reporting, node.measure())));
    return PlacementPlanner.plan(nodes, this, model -> Optional.of(rule));
  }

  /** The copy that a move leaves behind. */
  static Replica outcome(Move move) {
    Replica.State state =
        switch (move.action()) {
          case LOAD -> Replica.State.READY;
          case STORE -> Replica.State.EVICTED;
          case FETCH, UNLOAD -> Replica.State.STORED;
        };
    return Replica.idle(move.key(), state, false, PROFILE);
  }

  /** Plans, carries out the moves, and returns them as text. */
  List<String> step(PlacementRule rule) {
    List<String> texts = new ArrayList<>();
    for (Move move : plan(rule).moves()) {
      node(move.node()).has(outcome(move));
      texts.add(move.action() + " " + node(move.node()).name + " " + move.reason());
    }
    return texts;
  }

  @Override
  public MembershipView membership() {
    SortedMap<NodeId, Member> members = new TreeMap<>();
    machines.forEach((id, node) -> {
      Endpoint address = new Endpoint(node.name, 1);
      members.put(
          id,
          new Member(
              id,
              node.status,
              (long) node.history.bootEpoch() << Integer.SIZE,
              new NodeState(address, address, node.labels, List.of()),
              0));
    });
    return new MembershipView(id("a1"), 1, members);
  }

  @Override
  public Place place(Member member) {
    return node(member.id()).place;
  }

  @Override
  public boolean isMetered(NodeId peer) {
    return node(peer).metered;
  }

  @Override
  public int dutyRank(NodeId node) {
    return node(node).dutyRank;
  }

  @Override
  public boolean hasFiles(Residency advertised) {
    return true;
  }

  @Override
  public SiteFacts site(String name) {
    return sites.getOrDefault(name, SiteFacts.NONE);
  }

  @Override
  public long rttNanos(NodeId one, NodeId other) {
    return 100_000_000;
  }
}
