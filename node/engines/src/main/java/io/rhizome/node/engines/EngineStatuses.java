// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.engines.probe.EngineReport;
import io.rhizome.node.engines.probe.EngineState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Describes the engines and their faults for operators. Thread-safe; does not block. */
final class EngineStatuses {
  private final EngineStore store;
  private final EngineOffers offers;
  private final EngineAdvertiser advertiser;
  private final EngineValidator validator;
  private final WeightsProblems weights;
  private final Supplier<MembershipView> membership;

  EngineStatuses(
      EngineStore store,
      EngineOffers offers,
      EngineAdvertiser advertiser,
      EngineValidator validator,
      WeightsProblems weights,
      Supplier<MembershipView> membership) {
    this.store = store;
    this.offers = offers;
    this.advertiser = advertiser;
    this.validator = validator;
    this.weights = weights;
    this.membership = membership;
  }

  EngineStatus status(AttachedEngine engine) {
    EngineReport report = engine.known().report();
    MembershipView members = membership.get();
    List<EngineStatus.Model> models = new ArrayList<>();
    engine
        .known()
        .models()
        .forEach((name, model) ->
            models.add(
                new EngineStatus.Model(
                    name,
                    model,
                    advertiser.hidden(
                        engine, advertiser.residency(engine, name, model, members), members),
                    engine.settings.offers(name)
                        ? weights.fault(new EngineWeights.Own(name, engine, model)).orElse("")
                        : "",
                    engine.forecaster.tokensPerSecond(model),
                    ModelFootprint.of(report.details().get(model.ownName())))));
    return new EngineStatus(
        engine.settings.address().toString(),
        report.kind() == null ? "" : report.kind().toString(),
        report.state(),
        problem(engine),
        engine.settings.site(),
        engine.settings.scope(),
        engine.running(),
        models);
  }

  private String problem(AttachedEngine engine) {
    String reported = engine.known().fault();
    boolean excluded =
        engine.known().models().keySet().stream()
            .anyMatch(model -> engine.settings.offers(model) && validator.lacksSite(engine, model));
    return reported.isEmpty() && excluded
        ? "location rules exclude it: " + EngineValidator.SITE_UNKNOWN
        : reported;
  }

  /** Returns the engines that are down, or stuck on a model. */
  List<EngineOutages.Fault> faults() {
    List<EngineOutages.Fault> faults = new ArrayList<>();
    for (AttachedEngine engine : store.engines()) {
      AttachedEngine.Known known = engine.known();
      EngineState state = known.report().state();
      if (!known.fault().isEmpty() && state != EngineState.UNKNOWN && state != EngineState.BUSY) {
        List<String> lost =
            known.listed().keySet().stream()
                .filter(
                    model -> engine.settings.offers(model) && !known.models().containsKey(model))
                .filter(model -> !offers.isServedBesides(engine, model))
                .toList();
        String url = engine.settings.address().toString();
        faults.add(
            new EngineOutages.Fault(url, state, known.fault(), lost, store.isConfigured(engine)));
      }
    }
    return faults;
  }
}
