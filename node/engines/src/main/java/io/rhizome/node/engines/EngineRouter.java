// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.engines.http.EngineHosts;
import io.rhizome.node.engines.tenants.TenantIsolation;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.text.Excerpt;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Sends each request to the engine that may take it and answers soonest. Thread-safe; does not
 * block.
 */
final class EngineRouter {
  private final EngineOffers offers;
  private final WeightsGate.Factory gates;
  private final EngineAdvertiser advertiser;
  private final EngineHosts hosts;
  private final TenantIsolation isolation;
  private final ParserThreads threads;
  private final Supplier<MembershipView> membership;
  private final Runnable onSend;

  EngineRouter(
      EngineOffers offers,
      WeightsGate.Factory gates,
      EngineAdvertiser advertiser,
      EngineHosts hosts,
      TenantIsolation isolation,
      ParserThreads threads,
      Supplier<MembershipView> membership,
      Runnable onSend) {
    this.offers = offers;
    this.gates = gates;
    this.advertiser = advertiser;
    this.hosts = hosts;
    this.isolation = isolation;
    this.threads = threads;
    this.membership = membership;
    this.onSend = onSend;
  }

  StreamHandle call(
      String model, EngineRequest request, Requester requester, ResponseListener listener) {
    List<Offer> allowed = new ArrayList<>();
    ServingError refusal = ServingError.noEngine(model);
    for (Offer offer : offers.of(model)) {
      Optional<String> denialReason = checkSite(offer, requester);
      if (denialReason.isEmpty()) {
        allowed.add(offer);
      } else {
        refusal = new ServingError(ErrorCode.UNAVAILABLE, denialReason.get());
      }
    }
    if (allowed.isEmpty()) {
      return listener.refuse(refusal);
    }
    return gates
        .create(
            model,
            request,
            listener,
            (fit, answer) -> callAsTenant(model, fit, request, requester, answer))
        .start(allowed);
  }

  /** Edits a request for its tenant and sends it, off the event loops if its body is large. */
  StreamHandle callAsTenant(
      String model,
      List<Offer> candidates,
      EngineRequest request,
      Requester requester,
      ResponseListener listener) {
    Supplier<StreamHandle> start =
        () ->
            isolation.call(
                request,
                requester,
                listener,
                (edited, answer) -> send(model, candidates, edited, requester, answer));
    DeferredCall call = new DeferredCall();
    try {
      threads.execute(request.isLarge(), () -> call.set(start.get()));
    } catch (RejectedExecutionException e) {
      return listener.refuse(ServingError.noMemory());
    }
    return call;
  }

  private Optional<String> checkSite(Offer offer, Requester requester) {
    ModelOrigin origin = offer.model().origin();
    if (origin.isRemote()) {
      return requester
          .checkSite("")
          .map(rule -> rule + ", because the engine forwards this model to " + origin.remoteHost());
    }
    AttachedEngine engine = offer.engine();
    String site = engine.settings.site();
    if (!site.isEmpty()) {
      return requester.checkSite(site).map(rule -> "the engine's site '" + site + "': " + rule);
    }
    // The router has checked the location of this node.
    return hosts.isOnThisMachine(engine.settings.address())
        ? Optional.empty()
        : requester.checkSite("").map(rule -> rule + ", because " + EngineValidator.SITE_UNKNOWN);
  }

  private StreamHandle send(
      String model,
      List<Offer> candidates,
      EngineRequest request,
      Requester requester,
      ResponseListener listener) {
    onSend.run();
    List<Offer> open = new ArrayList<>(candidates);
    open.removeIf(offer -> !EnginePaths.allows(request, offer.engine().settings.scope().paths()));
    if (open.isEmpty()) {
      String why =
          "engines get only inference requests, not %s; an operator allows a further path with `rhizome engine add --path`"
              .formatted(Excerpt.of(request.method() + " " + request.path()));
      return listener.refuse(new ServingError(ErrorCode.UNSUITABLE, why));
    }
    ResponseOrigin named = ResponseOrigin.inRequest(request).orElse(null);
    if (named != null) {
      List<Offer> keeping =
          open.stream()
              .filter(offer -> origin(offer, model).engine().equals(named.engine()))
              .toList();
      if (keeping.isEmpty() && !request.insists() && isAtPeer(named, model)) {
        return listener.refuse(
            ServingError.engineDeclined(
                "this node", model, "another node's engine keeps the response"));
      }
      open = keeping.isEmpty() ? open : keeping;
    }
    EngineChoice choice = new EngineChoice(open, requester.prompt());
    // The needs choose among engines, so the body is not read for the only one.
    boolean alone = !offers.isServedByPeer(model);
    boolean mayDecline = !request.insists() && !alone;
    RequestNeeds needs =
        EnginePaths.runsModel(request) && (mayDecline || open.size() > 1)
            ? RequestNeeds.of(request.body())
            : RequestNeeds.NONE;
    // The needs are an estimate, so they only set the order. The engine itself says what fits.
    List<Offer> ordered = new ArrayList<>(choice.ordered());
    ordered.sort(Comparator.comparing(offer -> offers.yields(offer.engine())));
    ordered.sort(Comparator.comparing(offer -> !needs.denialReason(offer.model()).isEmpty()));
    Offer first = ordered.get(0);
    String denialReason =
        offers.yields(first.engine())
            ? AttachedEngines.GPU_BUSY
            : needs.denialReason(first.model());
    if (!denialReason.isEmpty() && mayDecline) {
      return listener.refuse(ServingError.engineDeclined("the engine", model, denialReason));
    }
    EngineAttempts attempts =
        new EngineAttempts(
            ordered,
            alone,
            choice::onAnswered,
            request,
            requester,
            new EngineAdapter(threads, offer -> origin(offer, model)),
            listener);
    attempts.start();
    return attempts;
  }

  private ResponseOrigin origin(Offer offer, String model) {
    MembershipView members = membership.get();
    return ResponseOrigin.of(
        members.self(), advertiser.residency(offer.engine(), model, offer.model(), members), model);
  }

  private boolean isAtPeer(ResponseOrigin origin, String model) {
    MembershipView members = membership.get();
    return members.members().values().stream()
        .anyMatch(member -> !member.id().equals(members.self()) && origin.isAt(member, model));
  }
}
