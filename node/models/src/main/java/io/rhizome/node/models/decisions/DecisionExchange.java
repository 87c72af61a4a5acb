// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.previous.PreviousMembers;
import io.rhizome.mesh.v1.DecisionComparison;
import io.rhizome.mesh.v1.DecisionEntry;
import io.rhizome.mesh.v1.ExchangeDecisionsRequest;
import io.rhizome.mesh.v1.ExchangeDecisionsResponse;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.gossip.ExchangePartners;
import io.rhizome.node.mesh.gossip.ExchangeSchedule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Spreads a {@link DecisionRegister}. A node compares registers with each {@linkplain
 * ExchangePartners partner} that it meets, and passes each change on to its audience. Nothing else
 * is ever due.
 *
 * <p>A leaf's traffic must not grow with the fleet. So it compares only the names that it sees in
 * its membership, and is told only of those that its own site or a core site holds.
 *
 * <p>Not thread-safe; does no IO.
 */
public final class DecisionExchange {
  /** The entries of one message, which then has about 25 kB. */
  private static final int PAGE = 500;

  /** The steps that a node accepts whatever its clock says. */
  private static final long MIN_STEP_LIMIT = 1 << 20;

  private final DecisionRegister register;
  private final Rules rules;
  private final ExchangeSchedule schedule = new ExchangeSchedule();
  private final Map<NodeId, Debt> debts = new HashMap<>();
  private MembershipView view;
  private Set<NodeId> partners = Set.of();

  /** The names that this node sees, if it is at a leaf. */
  private Set<String> seen = Set.of();

  /** The peers that the latest changes came from. They are not told of them again. */
  private final Map<Decision, NodeId> sources = new HashMap<>();

  /** The rules of policy. */
  public interface Rules {
    String siteOf(NodeId node);

    boolean isLeaf(String site);

    NodeRights rights(NodeId node);

    /**
     * Returns the Unix time in seconds, which bounds the steps that are accepted. Otherwise a
     * stolen node could send the greatest step, which no operator could exceed.
     */
    long stepLimit();
  }

  /** A call to make. Report its end to {@link #onEnd}. */
  public record Call(NodeId peer, ExchangeDecisionsRequest request) {}

  /** The work that this node owes to one peer. */
  private static final class Debt {
    final SortedSet<Decision.Key> news = new TreeSet<>();

    /** The comparison to make; null for none. */
    @Nullable Comparison comparison;
  }

  /** A comparison of two registers, which takes one call for each page of the peer's. */
  private static final class Comparison {
    /** The hashes of the names; empty for all. */
    final SortedSet<Integer> names;

    final Set<Decision> received = new HashSet<>();
    int skip;
    boolean begun;
    boolean failed;

    Comparison(SortedSet<Integer> names) {
      this.names = names;
    }
  }

  /** Creates the exchange. Report the register's changes to {@link #onChange}. */
  public DecisionExchange(NodeId self, DecisionRegister register, Rules rules) {
    this.register = register;
    this.rules = rules;
    view = new MembershipView(self, 0, new TreeMap<>());
  }

  public void onView(long nowNanos, MembershipView members) {
    view = members;
    debts.keySet().retainAll(members.members().keySet());
    partners = choose(ExchangePartners::partners);
    Set<String> before = seen;
    seen = isAtLeaf(view.self()) ? namesOf(member -> true) : Set.of();
    List<NodeId> met = schedule.onView(nowNanos, view, partners);
    for (NodeId partner : partners) {
      if (!isAtLeaf(view.self()) || isAtOwnSite(partner)) {
        if (met.contains(partner)) {
          compare(nowNanos, partner, new TreeSet<>());
        }
      } else {
        compareNames(
            nowNanos,
            partner,
            seen.stream().filter(name -> met.contains(partner) || !before.contains(name)));
      }
    }
  }

  /** Asks again for the names that only other leaves hold, since nobody tells a leaf of them. */
  public void askForFarNames(long nowNanos) {
    Set<String> followed = namesOf(member -> !isAtLeaf(member) || isAtOwnSite(member));
    partners.stream()
        .filter(partner -> !isAtOwnSite(partner))
        .limit(1)
        .forEach(partner ->
            compareNames(
                nowNanos, partner, seen.stream().filter(name -> !followed.contains(name))));
  }

  private void compareNames(long nowNanos, NodeId peer, Stream<String> names) {
    SortedSet<Integer> hashes =
        names.map(String::hashCode).collect(Collectors.toCollection(TreeSet::new));
    if (!hashes.isEmpty()) {
      compare(nowNanos, peer, hashes);
    }
  }

  private void compare(long nowNanos, NodeId peer, SortedSet<Integer> names) {
    Debt debt = owe(nowNanos, peer);
    Comparison open = debt.comparison;
    if (open != null && !names.isEmpty()) {
      names.addAll(open.names);
    }
    debt.comparison = new Comparison(names);
  }

  private Debt owe(long nowNanos, NodeId peer) {
    schedule.owe(peer, nowNanos);
    return debts.computeIfAbsent(peer, first -> new Debt());
  }

  /** Passes changed entries on. */
  public void onChange(long nowNanos, Collection<Decision> changed) {
    Set<NodeId> audience = changed.isEmpty() ? Set.of() : choose(ExchangePartners::audience);
    Set<String> ofCore =
        audience.stream().anyMatch(this::isOtherLeaf)
            ? namesOf(member -> !isAtLeaf(member))
            : Set.of();
    for (NodeId peer : audience) {
      Set<String> ofSite =
          isOtherLeaf(peer) ? namesOf(member -> siteOf(member).equals(siteOf(peer))) : null;
      for (Decision decision : changed) {
        String name = decision.key().model();
        if (!Objects.equals(peer, sources.get(decision))
            && isSharedWith(peer, decision)
            && (ofSite == null || ofSite.contains(name) || ofCore.contains(name))) {
          owe(nowNanos, peer).news.add(decision.key());
        }
      }
    }
    sources.clear();
  }

  public boolean hasWork() {
    return schedule.hasWork();
  }

  /** True while the first attempt of a comparison with a partner has not ended. */
  public boolean isAsking() {
    return partners.stream()
        .map(debts::get)
        .anyMatch(debt -> debt != null && debt.comparison != null && !debt.comparison.failed);
  }

  public List<Call> takeDue(long nowNanos) {
    List<Call> calls = new ArrayList<>();
    for (NodeId peer : schedule.takeDue(nowNanos)) {
      Debt debt = debts.get(peer);
      if (debt == null) {
        schedule.onEnd(nowNanos, peer, false);
      } else {
        calls.add(new Call(peer, requestFor(peer, debt)));
      }
    }
    return calls;
  }

  private ExchangeDecisionsRequest requestFor(NodeId peer, Debt debt) {
    ExchangeDecisionsRequest.Builder request = ExchangeDecisionsRequest.newBuilder();
    while (!debt.news.isEmpty() && request.getEntriesCount() < PAGE) {
      Decision.Key key = debt.news.first();
      debt.news.remove(key);
      Decision latest = register.get(key.kind(), key.name());
      if (latest != null) {
        request.addEntries(latest.toMessage());
      }
    }
    Comparison comparison = debt.comparison;
    if (comparison != null) {
      comparison.begun = true;
      request
          .getComparisonBuilder()
          .addAllNames(comparison.names)
          .setDigest(digest(shared(peer, comparison.names)))
          .setSkip(comparison.skip);
    }
    return request.build();
  }

  /**
   * Ends a call.
   *
   * @param answer null if the call failed
   */
  public void onEnd(long nowNanos, Call call, @Nullable ExchangeDecisionsResponse answer) {
    NodeId peer = call.peer();
    schedule.onEnd(nowNanos, peer, answer == null);
    Debt debt = debts.get(peer);
    if (debt == null) {
      return;
    }
    // A comparison that was asked for during the call has not begun.
    Comparison comparison =
        debt.comparison != null && debt.comparison.begun ? debt.comparison : null;
    if (answer == null) {
      Decision.fromMessages(call.request().getEntriesList())
          .forEach(sent -> debt.news.add(sent.key()));
      if (comparison != null) {
        comparison.failed = true;
      }
      return;
    }
    List<Decision> theirs = merge(peer, answer.getEntriesList());
    if (comparison != null) {
      comparison.received.addAll(theirs);
      comparison.skip += PAGE;
      if (!answer.getMore() || comparison.skip >= DecisionRegister.MAX_ENTRIES) {
        debt.comparison = null;
        shared(peer, comparison.names).stream()
            .filter(own -> answer.getDiffers() && !comparison.received.contains(own))
            .forEach(own -> debt.news.add(own.key()));
      }
    }
    if (debt.comparison == null && debt.news.isEmpty()) {
      debts.remove(peer);
    } else {
      schedule.owe(peer, nowNanos);
    }
  }

  /** Answers a peer's call. */
  public ExchangeDecisionsResponse answer(NodeId caller, ExchangeDecisionsRequest request) {
    var _ = merge(caller, request.getEntriesList());
    DecisionComparison comparison = request.getComparison();
    List<Decision> own =
        request.hasComparison() ? shared(caller, Set.copyOf(comparison.getNamesList())) : List.of();
    if (digest(own) == comparison.getDigest()) {
      return ExchangeDecisionsResponse.getDefaultInstance();
    }
    int skip = Math.max(0, comparison.getSkip());
    return ExchangeDecisionsResponse.newBuilder()
        .setDiffers(true)
        .addAllEntries(own.stream().skip(skip).limit(PAGE).map(Decision::toMessage).toList())
        .setMore(own.size() - skip > PAGE)
        .build();
  }

  private List<Decision> merge(NodeId peer, List<DecisionEntry> entries) {
    long stepLimit = Math.max(MIN_STEP_LIMIT, rules.stepLimit());
    List<Decision> theirs = Decision.fromMessages(entries.stream().limit(PAGE).toList());
    for (Decision decision : theirs) {
      if (isSharedWith(peer, decision)
          && decision.step() <= stepLimit
          && !isAheadOfMesh(decision)
          && register.merge(decision)) {
        sources.put(decision, peer);
      }
    }
    return theirs;
  }

  /**
   * A site only copies the mesh's entries, which a peer sends first. No act could replace a later
   * one.
   */
  private boolean isAheadOfMesh(Decision decision) {
    return decision.key().kind() == Decision.Kind.SITE_VERSION
        && decision.isAfter(register.get(Decision.Kind.VERSION, decision.key().name()));
  }

  private List<Decision> shared(NodeId peer, Set<Integer> names) {
    return register.all().stream()
        .filter(each -> names.isEmpty() || names.contains(each.key().model().hashCode()))
        .filter(each -> isSharedWith(peer, each))
        .toList();
  }

  private boolean isSharedWith(NodeId peer, Decision decision) {
    String name = decision.key().model();
    return (!decision.key().kind().isOfSite() || isAtOwnSite(peer))
        && rules.rights(peer).allowsModel(name)
        && rules.rights(view.self()).allowsModel(name);
  }

  private static long digest(List<Decision> decisions) {
    return decisions.stream().mapToLong(Decision::fingerprint).sum();
  }

  /** Chooses peers in the whole mesh, and in this site for the entries that stay there. */
  private Set<NodeId> choose(Function<ExchangePartners, Set<NodeId>> choice) {
    List<Member> able =
        view.members().values().stream()
            .filter(member -> !PreviousMembers.lacksDecisions(member))
            .toList();
    List<Member> near = able.stream().filter(member -> isAtOwnSite(member.id())).toList();
    Set<NodeId> peers = new TreeSet<>();
    for (List<Member> members : List.of(able, near)) {
      peers.addAll(
          choice.apply(
              new ExchangePartners(
                  MembershipView.ofSorted(view.self(), view.version(), members),
                  rules::isLeaf,
                  node -> rules.rights(node).models().isEmpty())));
    }
    peers.remove(view.self());
    return peers;
  }

  private Set<String> namesOf(Predicate<NodeId> holders) {
    return view.members().values().stream()
        .filter(member -> holders.test(member.id()))
        .flatMap(member -> member.state().models().stream())
        .map(Residency::model)
        .collect(Collectors.toSet());
  }

  private String siteOf(NodeId node) {
    return rules.siteOf(node);
  }

  private boolean isAtOwnSite(NodeId node) {
    return siteOf(node).equals(siteOf(view.self()));
  }

  private boolean isAtLeaf(NodeId node) {
    return rules.isLeaf(siteOf(node));
  }

  private boolean isOtherLeaf(NodeId node) {
    return isAtLeaf(node) && !isAtOwnSite(node);
  }
}
