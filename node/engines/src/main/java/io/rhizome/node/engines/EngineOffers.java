// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.engines.queue.ProgressWatch;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.ForecastComparison;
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
  private final Supplier<List<Gpu>> gpus;

  EngineOffers(
      EngineStore store,
      Supplier<MembershipView> membership,
      BooleanSupplier yieldsGpu,
      Supplier<List<Gpu>> gpus) {
    this.gpus = gpus;
    this.store = store;
    this.membership = membership;
    this.yieldsGpu = yieldsGpu;
  }

  /** The engines that serve a model, the one that finishes soonest first. */
  List<Offer> of(String model) {
    List<Offer> offers = new ArrayList<>();
    for (AttachedEngine engine : store.engines()) {
      EngineModel served = engine.known().models().get(model);
      if (served != null && engine.settings.offers(model)) {
        offers.add(new Offer(engine, served, engine.load(served), 0));
      }
    }
    return offers.size() < 2 ? offers : compare(offers);
  }

  private List<Offer> compare(List<Offer> offers) {
    ForecastComparison comparison = new ForecastComparison();
    List<Forecast> forecasts = offers.stream().map(this::forecast).toList();
    for (int i = 0; i < offers.size(); i++) {
      comparison.add(forecasts.get(i), offers.get(i).load());
    }
    List<Offer> compared = new ArrayList<>();
    for (int i = 0; i < offers.size(); i++) {
      Offer offer = offers.get(i);
      Forecast forecast = forecasts.get(i);
      double correction =
          comparison.loadNanos(forecast)
              - forecast.queuedLoadNanos()
              + comparison.lagNanos(forecast)
              + (forecast.interrupts() ? ProgressWatch.LOAD_NANOS : 0);
      compared.add(new Offer(offer.engine(), offer.model(), offer.load(), correction));
    }
    compared.sort(
        Comparator.comparingDouble(offer ->
            offer.correctionNanos() + offer.load().queueNanos() + offer.load().serviceNanos()));
    return compared;
  }

  /** What to expect of an engine. One of this machine is taken to use its GPUs, if it has any. */
  Forecast forecast(Offer offer) {
    AttachedEngine engine = offer.engine();
    long capacityBytes =
        !offer.model().loaded() && engine.settings.address().isOfThisMachine()
            ? gpus.get().stream()
                .filter(gpu -> !gpu.sharesMemory())
                .mapToLong(Gpu::totalBytes)
                .sum()
            : 0;
    return engine.forecast(offer.model(), capacityBytes);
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
            && !EngineResidency.refusesChats(held)
            && member.status().usable()
            && !member.id().equals(members.self())) {
          return true;
        }
      }
    }
    return false;
  }

  /** Returns whether an engine is the last choice because its GPU has other work. */
  boolean yields(AttachedEngine engine) {
    return yieldsGpu.getAsBoolean() && engine.settings.address().isOfThisMachine();
  }
}
