// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.previous.PreviousMembers;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.AbsentHolders;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The other nodes whose engines have a model under one name. A node counts also while it or its
 * engine is away. Immutable.
 */
public final class NameHolders {
  public static final NameHolders NONE = new NameHolders();

  private final SortedMap<NodeId, Holder> holders = new TreeMap<>();

  /**
   * An advertisement.
   *
   * @param refuses false unless the node is known to refuse requests that are meant for other
   *     weights
   */
  private record Holder(
      ModelOrigin origin,
      boolean serving,
      boolean refuses,
      boolean refusesChats,
      boolean refusesEmbeddings) {
    Holder(Residency held, boolean usable, boolean refuses) {
      this(
          EngineResidency.origin(held),
          usable && held.state().isServed(),
          refuses,
          EngineResidency.refusesChats(held),
          EngineResidency.refusesEmbeddings(held));
    }
  }

  private NameHolders() {}

  /** Reads the advertisements of all nodes but this one. */
  public static Map<String, NameHolders> byName(
      MembershipView members, Stream<AbsentHolders.Holding> absent) {
    Map<String, NameHolders> all = new HashMap<>();
    absent
        .filter(each -> !each.node().equals(members.self()))
        .forEach(each -> add(all, each.node(), each.model(), false, true));
    for (Member member : members.members().values()) {
      if (!member.id().equals(members.self())) {
        for (Residency held : member.state().models()) {
          add(
              all,
              member.id(),
              held,
              member.status().usable(),
              !PreviousMembers.lacksDecisions(member));
        }
      }
    }
    return all;
  }

  private static void add(
      Map<String, NameHolders> all, NodeId node, Residency held, boolean usable, boolean refuses) {
    if (EngineResidency.isEngineModel(held)) {
      all.computeIfAbsent(held.model(), first -> new NameHolders())
          .holders
          .put(node, new Holder(held, usable, refuses));
    }
  }

  public Map<NodeId, ModelOrigin> origins() {
    Map<NodeId, ModelOrigin> origins = new TreeMap<>();
    holders.forEach((node, holder) -> origins.put(node, holder.origin()));
    return origins;
  }

  /** Returns whether a node that is up serves these weights. */
  public boolean isServing(Weights weights) {
    return holders.values().stream()
        .anyMatch(holder ->
            holder.serving()
                && !holder.refusesEmbeddings()
                && weights.equals(holder.origin().weights()));
  }

  /** Returns whether these weights have a holder that neither claims names nor refuses requests. */
  public boolean hasHolderThatClaimsNothing(Weights weights) {
    return holders.values().stream()
        .anyMatch(holder -> !holder.refuses() && weights.equals(holder.origin().weights()));
  }

  public boolean isServing(NodeId node) {
    Holder holder = holders.get(node);
    return holder != null && holder.serving();
  }

  /**
   * Returns the nodes to which a request may go; empty if all may get it. If no node with the
   * name's weights is up, the others are included, because their refusal tells the reason.
   *
   * @param own this node's advertisement, if it has one
   */
  public SortedSet<NodeId> eligible(
      NameWeights kept, boolean embeds, NodeId self, List<Residency> own) {
    if (own.isEmpty() && holders.isEmpty()) {
      return Collections.emptySortedSet();
    }
    SortedMap<NodeId, Holder> all = new TreeMap<>(holders);
    own.forEach(held -> all.put(self, new Holder(held, true, true)));
    List<ModelOrigin> origins = new ArrayList<>();
    all.values().forEach(holder -> origins.add(holder.origin()));
    SortedSet<NodeId> eligible = new TreeSet<>();
    all.forEach((node, holder) -> {
      if (mayAnswer(holder, kept, embeds, origins)) {
        eligible.add(node);
      }
    });
    if (eligible.size() == all.size()) {
      return Collections.emptySortedSet();
    }
    if (all.entrySet().stream()
        .noneMatch(each -> each.getValue().serving() && eligible.contains(each.getKey()))) {
      eligible.add(self);
      all.entrySet().stream()
          .filter(each -> each.getValue().refuses())
          .forEach(each -> eligible.add(each.getKey()));
    }
    return Collections.unmodifiableSortedSet(eligible);
  }

  /** Returns whether every node answers the name's chats, as is usual. */
  public boolean allAnswerChats(NameWeights kept) {
    for (Holder holder : holders.values()) {
      if (!mayAnswer(holder, kept, false, List.of())) {
        return false;
      }
    }
    return true;
  }

  private static boolean mayAnswer(
      Holder holder, NameWeights kept, boolean embeds, List<ModelOrigin> origins) {
    Weights weights = holder.origin().weights();
    if (!embeds) {
      return holder.refuses() ? !holder.refusesChats() : kept.inPlaceOf(weights).isEmpty();
    }
    return (holder.refuses() && kept.vectors().isPresent())
        ? !holder.refusesEmbeddings()
        : kept.embedsUnchecked(weights, origins);
  }
}
