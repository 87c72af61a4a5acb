// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions.exchange;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Copies;
import io.rhizome.node.models.decisions.Copies.Copy;
import io.rhizome.node.models.previous.PreviousHolders;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Lists the copies that this node knows of, by model. Thread-safe; does not block. */
final class KnownCopies implements Supplier<Map<String, Copies>> {
  private final ThisNode self;
  private final Models models;
  private final Membership membership;
  private final KnownMembers members;
  private final Predicate<String> hasStandbys;
  private List<Holder> holders = List.of();
  private Map<String, Copies> byModel = Map.of();

  /** The models that a node offers, or else those that it had when it was last seen. */
  private record Holder(
      List<Residency> models,
      Copies.Where where,
      boolean present,
      boolean paused,
      boolean silent) {}

  KnownCopies(
      ThisNode self,
      Models models,
      Membership membership,
      KnownMembers members,
      Predicate<String> hasStandbys) {
    this.self = self;
    this.models = models;
    this.membership = membership;
    this.members = members;
    this.hasStandbys = hasStandbys;
  }

  /** Returns the same map for as long as no copy changes. */
  @Override
  public synchronized Map<String, Copies> get() {
    List<Holder> now = listHolders();
    if (!now.equals(holders)) {
      holders = now;
      byModel = group(now);
    }
    return byModel;
  }

  /** Makes the next call see a change of the standbys. */
  synchronized void onPolicyChange() {
    holders = List.of();
  }

  private List<Holder> listHolders() {
    MembershipView view = membership.get();
    String ownSite = self.site();
    List<Holder> all = new ArrayList<>();
    all.add(new Holder(models.resident(), Copies.Where.HERE, true, false, false));
    for (Sighting last : members.sightings().current().values()) {
      if (!last.id().equals(self.id())) {
        Map<String, String> labels = last.state().labels();
        Copies.Where where =
            labels.getOrDefault("site", "").equals(ownSite)
                ? Copies.Where.OWN_SITE
                : Copies.Where.OTHER_SITE;
        boolean paused = labels.containsKey("paused");
        if (last.presence().isPresent()) {
          boolean silent = PreviousHolders.isSilent(last.id(), view, members.far());
          all.add(new Holder(last.state().models(), where, true, paused, silent));
        }
        all.add(new Holder(last.modelsAway(), where, false, paused, false));
      }
    }
    all.removeIf(holder -> holder.where() != Copies.Where.HERE && holder.models().isEmpty());
    return all;
  }

  private Map<String, Copies> group(List<Holder> all) {
    Map<String, List<Copy>> lists = new TreeMap<>();
    for (Holder holder : all) {
      for (Residency held : holder.models()) {
        List<Copy> copies = lists.computeIfAbsent(held.model(), first -> new ArrayList<>());
        if (!EngineResidency.isEngineModel(held)) {
          copies.add(
              new Copy(
                  held.version(),
                  useOf(holder, held),
                  holder.where(),
                  holder.present(),
                  holder.silent()));
        }
      }
    }
    Map<String, Copies> grouped = new TreeMap<>();
    lists.forEach((model, copies) -> grouped.put(model, new Copies(copies)));
    return grouped;
  }

  private Copies.Use useOf(Holder holder, Residency held) {
    return switch (held.state()) {
      case STORED -> holder.paused() ? Copies.Use.PAUSED : Copies.Use.STORED;
      case EVICTED -> hasStandbys.test(held.model()) ? Copies.Use.STANDBY : Copies.Use.ACTIVE;
      case READY -> Copies.Use.ACTIVE;
    };
  }
}
