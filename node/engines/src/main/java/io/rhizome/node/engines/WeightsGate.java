// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.EngineWeights.Own;
import io.rhizome.node.engines.probe.VectorProbes;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.weights.KeptWeights;
import io.rhizome.node.models.weights.NameWeights;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Lets only the engines with a name's weights, or for embeddings its vectors, answer one request.
 * An embedding first waits for the probe of the engine that would answer it. Does not block.
 */
final class WeightsGate {
  private final EngineWeights weights;
  private final WeightsProblems problems;
  private final String name;
  private final EngineRequest request;
  private final ResponseListener listener;
  private final BiFunction<List<Offer>, ResponseListener, StreamHandle> send;
  private String denialReason = "";

  /** True if the denial holds only while another node can take the request. */
  private boolean declines;

  /** Creates the gate of a request. */
  interface Factory {
    WeightsGate create(
        String name,
        EngineRequest request,
        ResponseListener listener,
        BiFunction<List<Offer>, ResponseListener, StreamHandle> send);
  }

  /** {@code send} gives the request to the engines that may answer it. */
  WeightsGate(
      EngineWeights weights,
      WeightsProblems problems,
      String name,
      EngineRequest request,
      ResponseListener listener,
      BiFunction<List<Offer>, ResponseListener, StreamHandle> send) {
    this.weights = weights;
    this.problems = problems;
    this.name = name;
    this.request = request;
    this.listener = listener;
    this.send = send;
  }

  /** Starts the request. The offers have the one that finishes soonest first. */
  StreamHandle start(List<Offer> offers) {
    if (EnginePaths.embeds(request)) {
      if (UnloadRequest.hasNoInput(request)) {
        return send.apply(offers, listener);
      }
      DeferredCall call = new DeferredCall();
      if (weights.of(name).vectors().isPresent()) {
        compare(offers, call);
      } else {
        var _ = weights.heard().thenRun(() -> compare(offers, call));
      }
      return call;
    }
    List<Offer> fit = new ArrayList<>(offers.size());
    for (Offer offer : offers) {
      if (mayChat(own(offer))) {
        fit.add(offer);
      }
    }
    if (fit.isEmpty()) {
      return refuseRequest();
    }
    if (EnginePaths.runsModel(request)) {
      weights.onAnswer(own(fit.get(0)));
    }
    return send.apply(fit, listener);
  }

  private Own own(Offer offer) {
    return new Own(name, offer.engine(), offer.model());
  }

  /** An answer that broke off goes on with the weights that began it, whatever the name has now. */
  private boolean mayChat(Own own) {
    Weights has = own.model().origin().weights();
    if (has == null || own.isNamed()) {
      return true;
    }
    Optional<Weights> kept =
        weights.otherWeights(own).or(() -> weights.of(name).overruledBy(entryHeader(), has));
    if (kept.isEmpty()
        || request.continues()
        || !request.method().equals("POST")
        || UnloadRequest.matches(request)) {
      return true;
    }
    denialReason = problems.refusal(own, WeightsProblems.otherWeights(own, kept.get()));
    return false;
  }

  private String entryHeader() {
    return request.headers().getOrDefault(NameWeights.HEADER, "");
  }

  /** Probes the engines in turn, until one has the name's vectors. */
  private void compare(List<Offer> offers, DeferredCall call) {
    if (offers.isEmpty()) {
      call.set(refuseRequest());
      return;
    }
    Own own = own(offers.get(0));
    List<Offer> rest = offers.subList(1, offers.size());
    if (!mayBeProbed(own)) {
      compare(rest, call);
      return;
    }
    CompletableFuture<VectorProbes.Result> probe = weights.probe(own);
    var _ =
        probe.thenAccept(result -> {
          if (mayEmbed(own, result)) {
            List<Offer> fit = new ArrayList<>(List.of(offers.get(0)));
            rest.stream().filter(other -> isBackup(own(other))).forEach(fit::add);
            weights.onAnswer(own);
            boolean unrecorded =
                result.vectors() == null
                    && !result.lasting()
                    && weights.of(name).vectors().isEmpty();
            call.set(
                send.apply(fit, unrecorded ? new HeldResponse(own, call) : namingVectors(result)));
          } else {
            compare(rest, call);
          }
        });
  }

  private boolean mayBeProbed(Own own) {
    if (unheardVectors().isPresent()) {
      return true;
    }
    boolean first = weights.of(name).vectors().isEmpty();
    boolean allowed = first ? weights.mayEmbedFirst(own) : !weights.isSpared(own);
    declines = allowed && first && !request.insists() && weights.leavesFirstToPeer(own);
    if (!allowed || declines) {
      denialReason =
          problems.refusal(
              own,
              "embeddings of '%s' are left to the weights that had the name first".formatted(name));
    }
    return allowed && !declines;
  }

  /** Returns the vectors that the entry node keeps, if this node has not heard of them yet. */
  private Optional<Weights> unheardVectors() {
    return weights.of(name).overruledBy(entryHeader(), null);
  }

  /** An engine that gives no vectors may still give the client its own error. */
  private boolean mayEmbed(Own own, VectorProbes.Result result) {
    VectorFingerprint vectors = result.vectors();
    Optional<Weights> unheard = unheardVectors();
    if (unheard.isPresent()) {
      denialReason = "this node has not heard yet which vectors '%s' keeps".formatted(name);
      return vectors != null && Weights.of(vectors).equals(unheard.get());
    }
    if (vectors == null) {
      denialReason =
          "the engine's vectors cannot be compared with those of '%s': %s"
              .formatted(name, result.failure());
      if (result.lasting()) {
        weights.onNoVectors(own);
      }
      return weights.of(name).vectors().isEmpty() || hasKeptDigest(own);
    }
    if (weights.of(name).vectors().isEmpty()) {
      weights.onVectors(own, vectors);
    }
    String difference =
        weights
            .of(name)
            .vectors()
            .map(KeptWeights::vectors)
            .map(kept -> kept.difference(vectors))
            .orElse("");
    if (!difference.isEmpty()) {
      denialReason = problems.refusal(own, WeightsProblems.otherVectors(own, difference));
    }
    return difference.isEmpty();
  }

  /** Returns whether a further engine may take the request without a probe of its own. */
  private boolean isBackup(Own own) {
    return weights.vectors(own).isPresent()
        ? weights.of(name).vectors().isPresent() && weights.otherVectors(own).isEmpty()
        : hasKeptDigest(own);
  }

  private boolean hasKeptDigest(Own own) {
    Weights has = own.model().origin().weights();
    return has != null && has.isExact() && weights.of(name).embedsUnchecked(has, List.of());
  }

  private StreamHandle refuseRequest() {
    return listener.refuse(
        declines
            ? ServingError.engineDeclined("this node", name, denialReason)
            : new ServingError(ErrorCode.UNAVAILABLE, denialReason));
  }

  /**
   * The answer to a name's first embedding after a probe that failed for the moment. The engine's
   * own error passes, but vectors wait for a second probe: the name must keep them before any
   * client stores them.
   */
  private final class HeldResponse implements ResponseListener {
    private final Own own;
    private final StreamHandle call;
    private volatile ResponseListener client = listener;

    /** Completes after the events so far, with whether they were passed on. */
    private CompletableFuture<Boolean> passed = CompletableFuture.completedFuture(true);

    HeldResponse(Own own, StreamHandle call) {
      this.own = own;
      this.call = call;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (status == 200) {
        passed = weights.probe(own).thenApply(this::passOrRefuse);
      }
      pass(() -> client.onHead(status, headers));
    }

    private boolean passOrRefuse(VectorProbes.Result result) {
      if (mayEmbed(own, result) && (result.vectors() != null || result.lasting())) {
        client = namingVectors(result);
        return true;
      }
      call.cancel();
      var _ = refuseRequest();
      return false;
    }

    @Override
    public void onChunk(byte[] bytes) {
      pass(() -> client.onChunk(bytes));
    }

    @Override
    public void onCompleted() {
      pass(() -> client.onCompleted());
    }

    @Override
    public void onFailed(ServingError failure) {
      pass(() -> client.onFailed(failure));
    }

    private void pass(Runnable event) {
      passed =
          passed.thenApply(open -> {
            if (open) {
              event.run();
            }
            return open;
          });
    }
  }

  /**
   * Returns the reply, which names the vectors of a probed engine, as the name keeps them. They
   * also stand in for the weights of an engine that tells none.
   */
  private ResponseListener namingVectors(VectorProbes.Result probed) {
    VectorFingerprint vectors =
        weights
            .of(name)
            .vectors()
            .map(KeptWeights::vectors)
            .filter(kept -> probed.vectors() == null || kept.matches(probed.vectors()))
            .orElse(probed.vectors());
    return new ForwardingListener(listener) {
      @Override
      public void onHead(int status, Map<String, String> headers) {
        Map<String, String> all = new HashMap<>(headers);
        if (vectors != null) {
          all.putIfAbsent(ResponseListener.WEIGHTS, Weights.of(vectors).toString());
          all.put(ResponseListener.VECTORS, vectors.toText());
        }
        listener.onHead(status, all);
      }
    };
  }
}
