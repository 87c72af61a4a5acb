// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.ExchangeDecisionsResponse;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.models.decisions.Copies.Copy;
import io.rhizome.node.models.decisions.Copies.Use;
import io.rhizome.node.models.decisions.Copies.Where;
import io.rhizome.node.models.weights.SimulatedEngines;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Nodes with one stored model and attached engines, which run the production classes without IO.
 * Gossip and the exchange of decisions advance only when a test asks, so each can lag behind the
 * other.
 */
final class SimulatedMesh implements DecisionExchange.Rules {
  static final String MODEL = "m";
  private static final long SECOND = 1_000_000_000L;
  private static final Endpoint ADDRESS = new Endpoint("127.0.0.1", 1);

  final List<Machine> machines = new ArrayList<>();
  final Map<NodeId, NodeRights> rights = new HashMap<>();
  private final Map<NodeId, Machine> byId = new HashMap<>();
  long nowNanos;

  /** Creates a node at each site. Sites whose names begin with "ship" are leaves. */
  SimulatedMesh(String... sites) {
    Stream.of(sites).forEach(this::add);
    settle();
  }

  Machine add(String site) {
    Machine machine = new Machine(site);
    machines.add(machine);
    byId.put(machine.id, machine);
    machine.start();
    return machine;
  }

  Machine at(int index) {
    return machines.get(index);
  }

  /** Lets all nodes that reach each other learn everything, and lets short waits end. */
  void settle() {
    for (int round = 0; round < 3; round++) {
      nowNanos += 61 * SECOND;
      running().forEach(Machine::gossip);
      boolean called = true;
      while (called) {
        called = false;
        for (Machine machine : running()) {
          called |= machine.exchange(() -> true);
        }
      }
    }
  }

  List<Machine> running() {
    return machines.stream().filter(machine -> machine.up).toList();
  }

  List<Long> used() {
    return running().stream().map(Machine::used).toList();
  }

  @Override
  public String siteOf(NodeId node) {
    return Objects.requireNonNull(byId.get(node)).site;
  }

  @Override
  public boolean isLeaf(String site) {
    return site.startsWith("ship");
  }

  @Override
  public NodeRights rights(NodeId node) {
    return rights.getOrDefault(node, NodeRights.ALL);
  }

  @Override
  public long stepLimit() {
    return 0;
  }

  final class Machine {
    final NodeId id = NodeId.ofPublicKey(new byte[] {(byte) machines.size()});
    final String site;
    final SortedMap<Long, Use> held = new TreeMap<>();
    private final List<Decision> changed = new ArrayList<>();

    /** The last that gossip has told of each node. */
    private final Map<NodeId, Member> members = new TreeMap<>();

    private Map<String, Copies> copies = Map.of();
    private long starts;
    DecisionRegister register = new DecisionRegister(List.of(), changed::add);
    NameVersions versions = NameVersions.none();
    DecisionExchange exchange = new DecisionExchange(id, register, SimulatedMesh.this);
    final SimulatedEngines engines = new SimulatedEngines(id, register, new Random(id.prefix()));
    boolean up;
    int partition;
    long receivedBytes;

    private Machine(String site) {
      this.site = site;
    }

    /** Starts with what the disk has: the register, the copies, and the absent members. */
    void start() {
      up = true;
      starts++;
      changed.clear();
      register = new DecisionRegister(register.all(), changed::add);
      versions = new NameVersions(register, () -> copies, () -> nowNanos);
      exchange = new DecisionExchange(id, register, SimulatedMesh.this);
      engines.restart(register);
      gossip();
    }

    long used() {
      return versions.used(MODEL);
    }

    void push(long version) {
      set(version, Use.ACTIVE);
      versions.onPushed(MODEL, version);
    }

    void load(long version) {
      set(version, Use.ACTIVE);
      versions.onLoaded(MODEL, version);
    }

    void unload(long version, NameVersions.Reach reach) {
      versions.onUnloading(MODEL, Set.of(version), reach);
      release(version);
    }

    void release(long version) {
      if (held.containsKey(version)) {
        set(version, Use.STORED);
        versions.onReleased(MODEL, version);
        update();
      }
    }

    /** Changes a copy without an operator, as placement, eviction or a restart does. */
    void set(long version, Use use) {
      held.put(version, use);
      listCopies();
    }

    void remove() {
      held.clear();
      listCopies();
    }

    private boolean reaches(Machine other) {
      return other.up && other.partition == partition;
    }

    void gossip() {
      for (Machine other : machines) {
        Member last = members.get(other.id);
        boolean followed = !isLeaf(site) || !isLeaf(other.site) || site.equals(other.site);
        if (followed && reaches(other)) {
          members.put(other.id, other.describe());
          engines.see(other.engines);
        } else if (last != null) {
          members.put(
              other.id,
              new Member(other.id, Member.Status.DEAD, last.incarnation(), last.state(), 0));
        }
      }
      exchange.onView(nowNanos, new MembershipView(id, nowNanos, new TreeMap<>(members)));
      listCopies();
      update();
    }

    private Member describe() {
      List<Residency> models = new ArrayList<>();
      held.forEach((version, use) ->
          models.add(
              new Residency(
                  MODEL,
                  version,
                  "",
                  use == Use.ACTIVE
                      ? Residency.State.READY
                      : use == Use.STANDBY ? Residency.State.EVICTED : Residency.State.STORED)));
      if (engines.listsName()) {
        models.add(new Residency(SimulatedEngines.NAME, 1, "", Residency.State.READY));
      }
      NodeState state =
          new NodeState(ADDRESS, ADDRESS, new TreeMap<>(Map.of("site", site)), models);
      return new Member(id, Member.Status.ALIVE, starts << Integer.SIZE, state, 0);
    }

    private void listCopies() {
      members.put(id, describe());
      List<Copy> all = new ArrayList<>();
      for (Member member : members.values()) {
        Where where =
            member.id().equals(id)
                ? Where.HERE
                : siteOf(member.id()).equals(site) ? Where.OWN_SITE : Where.OTHER_SITE;
        for (Residency copy : member.state().models()) {
          if (!copy.model().equals(MODEL)) {
            continue;
          }
          Use use =
              switch (copy.state()) {
                case READY -> Use.ACTIVE;
                case EVICTED -> Use.STANDBY;
                case STORED -> Use.STORED;
              };
          all.add(new Copy(copy.version(), use, where, member.status().usable(), false));
        }
      }
      copies = all.isEmpty() ? Map.of() : Map.of(MODEL, new Copies(all));
    }

    private void update() {
      versions.update(!exchange.isAsking());
      if (changed.stream().anyMatch(change -> change.key().kind() == Decision.Kind.WEIGHTS)) {
        engines.review();
      }
      exchange.onChange(nowNanos, List.copyOf(changed));
      changed.clear();
    }

    /** Makes the calls that are due, and returns whether there were any. */
    boolean exchange(BooleanSupplier arrives) {
      update();
      List<DecisionExchange.Call> calls = exchange.takeDue(nowNanos);
      for (DecisionExchange.Call call : calls) {
        Machine peer = Objects.requireNonNull(byId.get(call.peer()));
        ExchangeDecisionsResponse answer = null;
        if (reaches(peer) && arrives.getAsBoolean()) {
          answer = peer.exchange.answer(id, call.request());
          peer.receivedBytes += call.request().getSerializedSize();
          receivedBytes += answer.getSerializedSize();
          peer.update();
        }
        exchange.onEnd(nowNanos, call, arrives.getAsBoolean() ? answer : null);
      }
      update();
      return !calls.isEmpty();
    }

    @Override
    public String toString() {
      return site + held + register.all();
    }
  }
}
