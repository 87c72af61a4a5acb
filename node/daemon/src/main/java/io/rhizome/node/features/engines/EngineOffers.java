// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.core.engines.EngineModel;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Tells which engines serve a model now, here and at peers. Thread-safe; does not block. */
final class EngineOffers {
  private final EngineStore store;
  private final Supplier<MembershipView> membership;
  private final BooleanSupplier yieldsGpu;

  EngineOffers(EngineStore store, Supplier<MembershipView> membership, BooleanSupplier yieldsGpu) {
    this.store = store;
    this.membership = membership;
    this.yieldsGpu = yieldsGpu;
  }

  /** The engines that serve a model, the one that answers soonest first. */
  List<Offer> of(String model) {
    List<Offer> offers = new ArrayList<>();
    for (AttachedEngine engine : store.engines()) {
      EngineModel served = engine.known().models().get(model);
      if (served != null && engine.settings.offers(model) && !yields(engine)) {
        offers.add(new Offer(engine, served, engine.load(served)));
      }
    }
    offers.sort(Comparator.comparing(Offer::load, Offer.SOONEST));
    return offers;
  }

  /** Returns whether an engine other than that, here or at another node, answers for a model. */
  boolean isServedBesides(AttachedEngine silent, String model) {
    return of(model).stream().anyMatch(offer -> offer.engine() != silent) || isServedByPeer(model);
  }

  boolean isServedByPeer(String model) {
    MembershipView members = membership.get();
    for (Member member : members.members().values()) {
      for (Residency held : member.state().models()) {
        if (held.model().equals(model)
            && held.state().isServed()
            && member.status().usable()
            && !member.id().equals(members.self())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns whether an engine gets no requests because its GPU has other work. */
  boolean yields(AttachedEngine engine) {
    return yieldsGpu.getAsBoolean() && engine.settings.address().isOfThisMachine();
  }
}
