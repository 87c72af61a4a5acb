// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.engines.http.EngineHosts;
import io.rhizome.node.engines.probe.EngineInspector;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Tells the mesh which models this node's engines have. Thread-safe; does not block. */
final class EngineAdvertiser {
  private final EngineStore store;
  private final EngineOffers offers;
  private final EngineWeights weights;
  private final EngineHosts hosts;
  private final Supplier<MembershipView> membership;
  private final Consumer<List<Residency>> onChange;
  private volatile List<Residency> advertised = List.of();
  private volatile long seenVersion = -1;

  EngineAdvertiser(
      EngineStore store,
      EngineOffers offers,
      EngineWeights weights,
      EngineHosts hosts,
      Supplier<MembershipView> membership,
      Consumer<List<Residency>> onChange) {
    this.store = store;
    this.offers = offers;
    this.weights = weights;
    this.hosts = hosts;
    this.membership = membership;
    this.onChange = onChange;
  }

  List<Residency> models() {
    return advertised;
  }

  List<String> ownNames(String model) {
    return store.engines().stream()
        .filter(engine -> engine.settings.offers(model))
        .flatMap(engine -> Stream.ofNullable(engine.known().listed().get(model)))
        .filter(listed -> !isKeptFromOwnName(model, listed))
        .flatMap(listed -> Stream.of(listed.ownName(), listed.requestName()))
        .distinct()
        .toList();
  }

  /** The engine's name of a renamed model must not lead to it from an index of other weights. */
  private boolean isKeptFromOwnName(String model, EngineModel listed) {
    String plain = ModelNaming.meshName(listed.ownName());
    return !plain.equals(model)
        && weights
            .of(plain)
            .vectors()
            .filter(kept -> !weights.of(model).hasVectorsOf(kept, listed.origin().weights()))
            .isPresent();
  }

  List<EngineModelInfo> details() {
    List<EngineModelInfo> all = new ArrayList<>();
    for (Residency held : advertised) {
      offers.of(held.model()).stream()
          .flatMap(offer ->
              Stream.ofNullable(
                  offer.engine().known().report().details().get(offer.model().ownName())))
          .min(Comparator.comparing(info -> !info.getLoaded()))
          .ifPresent(info -> all.add(info.toBuilder().setModel(held.model()).build()));
    }
    return all;
  }

  /** Returns whether other nodes may have changed what this one should advertise. */
  boolean isStale() {
    return membership.get().version() != seenVersion || weights.isStale();
  }

  synchronized void advertise() {
    MembershipView members = membership.get();
    seenVersion = members.version();
    weights.review(members);
    SortedMap<String, Residency> offered = new TreeMap<>();
    for (AttachedEngine engine : store.engines()) {
      AttachedEngine.Known known = engine.known();
      known
          .listed()
          .forEach((name, listed) -> {
            EngineModel served = known.models().get(name);
            Residency held =
                served == null
                    ? EngineResidency.asAway(residency(engine, name, listed, members))
                    : residency(engine, name, served, members);
            if (hidden(engine, held, members).isEmpty()) {
              offered.merge(name, held, EngineAdvertiser::readierOne);
            }
          });
    }
    List<Residency> now =
        offered.values().stream()
            .sorted(Comparator.comparing(EngineResidency::isAway))
            .limit(EngineInspector.MAX_MODELS)
            .map(weights::advertise)
            .toList();
    if (!now.equals(advertised)) {
      advertised = now;
      onChange.accept(now);
    }
  }

  Residency residency(
      AttachedEngine engine, String name, EngineModel model, MembershipView members) {
    String site = engine.settings.site();
    String address = hosts.urlInMesh(engine.settings.address());
    Residency held =
        EngineResidency.of(name, site.isEmpty() ? ownSite(members) : site, address, model);
    return engine.known().report().kind() == EngineKind.OPEN_INFERENCE
        ? EngineResidency.asOpenInference(held)
        : held;
  }

  /** Returns whether an engine is on this machine, and not a tunnel's end to another site. */
  boolean isLocal(AttachedEngine engine) {
    String site = engine.settings.site();
    return hosts.isOnThisMachine(engine.settings.address())
        && (site.isEmpty() || site.equals(ownSite(membership.get())));
  }

  private static String ownSite(MembershipView members) {
    Member self = members.members().get(members.self());
    return self == null ? "" : self.state().labels().getOrDefault("site", "");
  }

  /** The reason why a model is not offered to the mesh by this node; empty if it is. */
  String hidden(AttachedEngine engine, Residency model, MembershipView members) {
    if (!engine.settings.offers(model.model())) {
      return "not named by --only";
    }
    for (Member member : members.members().values()) {
      if (!member.status().usable()) {
        continue;
      }
      for (Residency held : member.state().models()) {
        boolean sameName = held.model().equals(model.model());
        if (sameName && !EngineResidency.isEngineModel(held)) {
          return "a stored model has this name; attach the engine with --name";
        }
        if (EngineResidency.isSameEngine(held, model)
            && member.id().compareTo(members.self()) < 0) {
          return "offered by "
              + member.state().labels().getOrDefault("name", member.id().shortName());
        }
      }
    }
    return weights
        .absentOwner(model.model())
        .map(
            "a stored model has this name on %s, which is away; attach the engine with --name"
                ::formatted)
        .orElse("");
  }

  private static Residency readierOne(Residency some, Residency other) {
    return some.state() == Residency.State.READY || !other.state().isServed() ? some : other;
  }
}
