// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.Eligibility.Fallback;
import io.rhizome.scheduler.RouteDecision.Action;
import io.rhizome.scheduler.RouteDecision.Considered;
import io.rhizome.scheduler.RouteDecision.Refusal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The nodes from which a router may choose for one request, and the factory for its decision.
 *
 * <p><b>Goals.</b> No router can violate policy, create a loop, or pick a node that cannot serve
 * the request. The cost of a decision depends on the nodes inspected, not on the number of holders.
 *
 * <p><b>Constraints</b>, checked by {@link Eligibility}. A candidate holds the requested version,
 * has not failed this request, and is allowed by policy. A remote candidate must also be unvisited
 * and reachable within the hop limit, directly or through a relay that policy allows. Version 0
 * means any version: a node runs the first that it has, in the order of {@link Holders}. There are
 * no candidates if policy forbids the request to pass through this node.
 *
 * <p><b>Progress.</b> A forwarded request runs on this node if it is eligible, because routing it
 * again could bounce it around the mesh. A relay forwards only to the target holder. A path is
 * therefore entry node, at most one relay, holder.
 *
 * <p><b>Overload.</b> The entry node skips holders that just rejected a similar request as
 * overloaded ({@link ClusterView#retryNanos}), and holders that exceed a latency bound only because
 * of their queue. If every healthy holder is skipped, the request is rejected. It does not spill
 * over to a suspected node or to a version newer than the current one.
 *
 * <p><b>Slow start.</b> A new holder whose {@linkplain SlowStart window} is full is skipped, but
 * only if another candidate has the same version loaded and has no full window. Idle engines are no
 * candidates meanwhile, because a load would outlast the window.
 *
 * <p><b>Fallback.</b> Nodes behind a link that is not open, and after them suspected and ejected
 * nodes, are candidates only if no other node can serve any acceptable version. Unreachable nodes
 * come last. Trying them is better than certain failure, because the failure detector may be wrong.
 *
 * <p><b>Evicted models.</b> A node that evicted a version to free memory still serves it. If no
 * allowed node has that version loaded, one such node is the only candidate, chosen as for cold
 * models.
 *
 * <p><b>Idle engines.</b> A router that knows the time of a load may ask for {@link #withIdle}
 * instead. The holders that load the model on demand are then candidates beside the warm ones.
 *
 * <p><b>Cold models.</b> If no allowed node has an acceptable version loaded and policy permits
 * loading on demand, the only candidate is the first node in {@link Rendezvous} order that has it
 * on disk. Requests from all entry nodes thus wait for the same load. If that node fails, the next
 * one is used. A rejection by a warm holder triggers no load, unless that holder is also suspected,
 * ejected or unreachable. A forwarded request is loaded on the node that the sender chose, or
 * rejected. Without such a policy, only the spares in {@link Holders} load a model in this way.
 *
 * <p>Not thread-safe. Use one instance per decision.
 */
public final class Candidates {
  private static final int MAX_DRAWS = 8;
  private static final int MAX_LISTED = 64;
  private static final long FRESH_NANOS = 1_000_000_000L;

  private final Request request;
  private final ClusterView view;
  private final RouteRules rules;
  private final Eligibility eligibility;
  private final Holders held;
  private final SortedMap<Long, List<NodeId>> wanted;
  private final SortedMap<Long, List<NodeId>> serving;
  private final SortedMap<Long, List<NodeId>> cold;
  private List<NodeId> nodes = List.of();
  private long version;
  private boolean needsLoad;
  private boolean includesIdle;
  private @Nullable List<NodeView> eligible;

  private Candidates(Request request, ClusterView view) {
    this.request = request;
    this.view = view;
    this.rules = view.rules(request);
    this.eligibility = new Eligibility(request, view, rules);
    this.held = view.holders(request.model());
    this.wanted = held.wanted(request.version());
    this.serving = held.wantedServing(request.version());
    this.cold = held.wantedCold(request.version());
  }

  /** Finds the candidates for a request. */
  public static Candidates of(Request request, ClusterView view) {
    Candidates candidates = new Candidates(request, view);
    candidates.find();
    return candidates;
  }

  /** Like {@link #of(Request, ClusterView)}, with all holders that load the model on demand. */
  public static Candidates withIdle(Request request, ClusterView view) {
    Candidates candidates = new Candidates(request, view);
    candidates.includesIdle = true;
    candidates.find();
    return candidates;
  }

  /**
   * Suggests another holder for a forwarded request that this node rejects as overloaded.
   *
   * @return the least busy of a few sampled holders that reported spare capacity within the last
   *     second; empty if there is none
   */
  public static Optional<NodeView> elsewhere(
      Request request, ClusterView view, RandomGenerator random) {
    SortedSet<NodeId> passed = new TreeSet<>(request.path().visited());
    passed.add(view.self());
    Request asEntering =
        request.withPath(new Request.Path(List.of(), Request.DEFAULT_HOP_LIMIT, null, passed));
    Candidates others = of(asEntering, view);
    return others.draw(MAX_DRAWS, random).stream()
        .filter(node ->
            !others.needsLoad && node.loadAgeNanos() <= FRESH_NANOS && node.load().pressure() < 1)
        .min(Comparator.comparingDouble(node -> node.load().pressure()));
  }

  private void find() {
    if (eligibility.checkThisNode() != null) {
      return;
    }
    if (!request.isEntering() && restrictToServing(view.self())) {
      return;
    }
    NodeId target = request.path().target();
    if (target == null && !request.isEntering() && standsIn()) {
      return;
    }
    if (target != null) {
      if (!restrictToServing(target) && rules.loadOnDemand()) {
        needsLoad = restrictTo(target, cold);
      }
    } else if (!findServing() && !loadable().isEmpty() && !isWarm(wanted.values())) {
      needsLoad = request.isEntering() ? findCold() : restrictTo(view.self(), loadable());
    }
  }

  /** The cold holders that may load a version that they do not serve. */
  private SortedMap<Long, List<NodeId>> loadable() {
    return rules.loadOnDemand() ? cold : held.wantedSpares(request.version());
  }

  /** Makes this node the only candidate if it is a spare and sees no healthy warm holder. */
  private boolean standsIn() {
    SortedMap<Long, List<NodeId>> spares = held.wantedSpares(request.version());
    needsLoad =
        !spares.isEmpty()
            && viewsOf(serving.values()).stream().allMatch(NodeView::isDoubted)
            && restrictTo(view.self(), spares);
    return needsLoad;
  }

  private boolean findServing() {
    for (Fallback next : Fallback.values()) {
      eligibility.setFallback(next);
      for (Map.Entry<Long, List<NodeId>> holders : serving.entrySet()) {
        if (retryNanos() > 0 && holders.getKey() > serving.firstKey()) {
          return false;
        }
        if (findWarm(holders.getKey()) || findEvicted(holders.getKey(), holders.getValue())) {
          return true;
        }
      }
      if (retryNanos() > 0) {
        return false;
      }
    }
    return false;
  }

  private boolean findWarm(long served) {
    List<NodeId> warm = (includesIdle ? serving : wanted).getOrDefault(served, List.of());
    for (NodeId id : warm) {
      if (eligibility.isEligible(id)) {
        version = served;
        nodes = warm;
        eligibility.applyObjectives(warm);
        List<NodeId> loaded = wanted.getOrDefault(served, List.of());
        eligibility.applySlowStart(loaded);
        if (includesIdle && eligibility.skipsNewHolderAmong(loaded)) {
          nodes = loaded;
        }
        return true;
      }
    }
    return false;
  }

  private boolean findEvicted(long served, List<NodeId> holders) {
    List<NodeId> warm = wanted.getOrDefault(served, List.of());
    needsLoad =
        holders.size() > warm.size()
            && !isWarm(List.of(warm))
            && findFirst(served, holders.stream().filter(id -> !warm.contains(id)));
    return needsLoad;
  }

  /** True if policy allows one of these warm holders and that holder is not lost. */
  private boolean isWarm(Collection<List<NodeId>> loaded) {
    return viewsOf(loaded).stream()
        .anyMatch(node -> rules.checkRun(node.place()) == null && !isLost(node));
  }

  private boolean isLost(NodeView node) {
    return (held.hasStandbys() || node.isDoubted()) && request.path().tried().contains(node.id());
  }

  private boolean findCold() {
    for (Fallback next : Fallback.values()) {
      eligibility.setFallback(next);
      for (Map.Entry<Long, List<NodeId>> holders : loadable().entrySet()) {
        if (findFirst(holders.getKey(), holders.getValue().stream())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Makes the first eligible holder in rendezvous order the only candidate; false if none is. */
  private boolean findFirst(long stored, Stream<NodeId> holders) {
    long key = Rendezvous.key(request.model(), stored);
    Optional<NodeId> first =
        holders
            .filter(eligibility::isEligible)
            .min(Comparator.comparingLong(id -> Rendezvous.rank(id, key)));
    first.ifPresent(id -> {
      version = stored;
      nodes = List.of(id);
    });
    return first.isPresent();
  }

  /** Makes the node the only candidate if it serves an acceptable version. */
  private boolean restrictToServing(NodeId id) {
    boolean serves = restrictTo(id, serving);
    needsLoad = serves && held.isCold(version, id);
    return serves;
  }

  /** Makes the node the only candidate; false if it is not an eligible holder in {@code among}. */
  private boolean restrictTo(NodeId id, SortedMap<Long, List<NodeId>> among) {
    Fallback before = eligibility.fallback();
    eligibility.setFallback(Fallback.UNHEALTHY);
    for (Map.Entry<Long, List<NodeId>> holders : among.entrySet()) {
      if (holders.getValue().contains(id) && eligibility.isEligible(id)) {
        version = holders.getKey();
        nodes = List.of(id);
        return true;
      }
    }
    eligibility.setFallback(before);
    return false;
  }

  /** The request being routed. */
  public Request request() {
    return request;
  }

  /** The view from which the candidates were selected. */
  public ClusterView view() {
    return view;
  }

  /** Time until the first overloaded holder may accept requests; 0 if none was skipped. */
  long retryNanos() {
    return eligibility.retryNanos();
  }

  /** True if there is no candidate. */
  public boolean isEmpty() {
    return nodes.isEmpty();
  }

  /** True if a candidate must load the model first, as far as gossip knows. */
  public boolean isCold(NodeId id) {
    return held.isCold(version, id);
  }

  /** The model version that the candidates would run. */
  long version() {
    return version;
  }

  /** The sorted holder ids, with random access. May include ineligible nodes. */
  public List<NodeId> ids() {
    return nodes;
  }

  /** An upper bound on the number of candidates. */
  public int bound() {
    return nodes.size();
  }

  /** Returns all candidates, sorted by id. Takes time linear in {@link #bound}. */
  public List<NodeView> all() {
    List<NodeView> found = eligible;
    if (found == null) {
      found = new ArrayList<>(nodes.size());
      for (NodeId id : nodes) {
        NodeView node = view.node(id).orElse(null);
        if (node != null && objection(node) == null) {
          found.add(node);
        }
      }
      eligible = found;
    }
    return found;
  }

  /** Draws a candidate uniformly at random; empty if there is none. */
  public Optional<NodeView> draw(RandomGenerator random) {
    for (int i = 0; i < MAX_DRAWS && !nodes.isEmpty() && eligible == null; i++) {
      Optional<NodeView> drawn = ifEligible(nodes.get(random.nextInt(nodes.size())));
      if (drawn.isPresent()) {
        return drawn;
      }
    }
    List<NodeView> all = all();
    return all.isEmpty() ? Optional.empty() : Optional.of(all.get(random.nextInt(all.size())));
  }

  /** Draws up to {@code count} distinct candidates at random. */
  public List<NodeView> draw(int count, RandomGenerator random) {
    if (nodes.size() <= count) {
      return all();
    }
    List<NodeView> drawn = new ArrayList<>(count);
    for (int i = 0; i < 2 * count && drawn.size() < count; i++) {
      draw(random).ifPresent(node -> addNew(drawn, node));
    }
    if (drawn.size() < count) {
      List<NodeView> all = all();
      int from = random.nextInt(Math.max(1, all.size()));
      for (int i = 0; i < all.size() && drawn.size() < count; i++) {
        addNew(drawn, all.get((from + i) % all.size()));
      }
    }
    return drawn;
  }

  private static void addNew(List<NodeView> drawn, NodeView node) {
    if (drawn.stream().noneMatch(there -> there.id().equals(node.id()))) {
      drawn.add(node);
    }
  }

  /** Returns the given node if it is a candidate. */
  public Optional<NodeView> of(NodeId id) {
    return nodes.contains(id) ? ifEligible(id) : Optional.empty();
  }

  private Optional<NodeView> ifEligible(NodeId id) {
    Optional<NodeView> node = view.node(id);
    return node.isPresent() && objection(node.get()) == null ? node : Optional.empty();
  }

  /** Returns the local node if it is a candidate. */
  public Optional<NodeView> here() {
    return of(view.self());
  }

  /** Returns the decision to use a candidate. */
  public RouteDecision choose(NodeView node) {
    return choose(node, List.of());
  }

  /** Returns the decision to use a candidate, listing the others that were considered. */
  public RouteDecision choose(NodeView node, List<Considered> others) {
    List<Considered> considered = new ArrayList<>(others.size() + 1);
    String verdict =
        needsLoad || (includesIdle && isCold(node.id()))
            ? "chosen; cold: must load the model first"
            : "chosen";
    considered.add(new Considered(node.id(), node.estimate(request.bytes()), verdict));
    considered.addAll(others);
    return new RouteDecision(action(node), considered, List.of());
  }

  private Action action(NodeView node) {
    if (node.id().equals(view.self())) {
      return new Action.RunHere(version);
    }
    return node.reachability() instanceof Reachability.Via via
        ? new Action.Forward(via.relay(), node.id(), version)
        : new Action.Forward(node.id(), null, version);
  }

  /** Returns the decision to reject the request, with the reason for excluding each holder. */
  public RouteDecision refuse() {
    List<Considered> considered = new ArrayList<>();
    List<NodeView> warm = viewsOf(wanted.values());
    List<NodeView> stored = viewsOf(cold.values());
    String here = eligibility.checkThisNode();
    if (here != null && Stream.of(warm, stored).flatMap(List::stream).noneMatch(this::isSelf)) {
      view.node(view.self()).ifPresent(node -> addConsidered(considered, node, here));
    }
    warm.forEach(node -> addConsidered(considered, node, objection(node)));
    stored.forEach(node -> addConsidered(considered, node, checkLoad(node)));
    List<NodeView> able = new ArrayList<>(warm);
    stored.stream().filter(this::mayLoad).forEach(able::add);
    return new RouteDecision(new Action.Refuse(reason(able)), considered, List.of());
  }

  private boolean isSelf(NodeView node) {
    return node.id().equals(view.self());
  }

  private List<NodeView> viewsOf(Collection<List<NodeId>> holders) {
    return holders.stream().flatMap(List::stream).flatMap(id -> view.node(id).stream()).toList();
  }

  private void addConsidered(
      List<Considered> considered, NodeView node, @Nullable String denialReason) {
    if (considered.size() < MAX_LISTED) {
      String verdict = denialReason == null ? notAsked() : denialReason;
      considered.add(new Considered(node.id(), node.estimate(request.bytes()), verdict));
    }
  }

  /** The reason for an eligible holder that was not chosen. */
  private String notAsked() {
    if (eligibility.checkThisNode() != null) {
      return "not asked: the request may not pass through the current node";
    }
    return request.isEntering() ? "not chosen by the router" : "not asked: a peer chose this node";
  }

  private Refusal reason(List<NodeView> holders) {
    if (holders.isEmpty()) {
      return Refusal.NO_HOLDER;
    }
    if (eligibility.checkThisNode() != null) {
      return Refusal.FORBIDDEN;
    }
    if (request.path().hopLimit() < 1) {
      return Refusal.HOP_LIMIT;
    }
    if (retryNanos() > 0) {
      return Refusal.OVERLOADED;
    }
    return holders.stream().anyMatch(eligibility::isAllowed)
        ? Refusal.HOLDERS_EXHAUSTED
        : Refusal.FORBIDDEN;
  }

  /** Returns the reason why a holder is ineligible, or null if it is eligible. */
  public @Nullable String objection(NodeView node) {
    return eligibility.denialReason(node);
  }

  /**
   * True if a cold holder evicted the model or is a spare, or if policy allows loading on demand.
   */
  private boolean mayLoad(NodeView node) {
    return Stream.concat(loadable().values().stream(), serving.values().stream())
        .anyMatch(nodes -> nodes.contains(node.id()));
  }

  /** Returns the reason why a cold holder does not load the model, or null if it does. */
  @Nullable String checkLoad(NodeView node) {
    if (!mayLoad(node)) {
      return "cold: no Route lets it load on demand";
    }
    if (!needsLoad && isWarm(wanted.values())) {
      return "cold: others have it loaded";
    }
    String denialReason = objection(node);
    if (denialReason != null) {
      return "cold: " + denialReason;
    }
    return needsLoad && nodes.contains(node.id()) ? null : "cold: another node would load it";
  }
}
