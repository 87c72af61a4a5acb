// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.engines.context.ContextErrors;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.serving.engine.AdaptedRequest;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ForwardingListener;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one request to the engines of this node, one after the other, until one begins to answer.
 * The state changes in the {@link SerialContext} only.
 */
final class EngineAttempts implements StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(EngineAttempts.class);

  private static final int FIRST_ERROR_STATUS = 400;

  private Iterator<Offer> offers;

  /** The engines that have declined the request in this round. */
  private List<Offer> declining = new ArrayList<>();

  private final boolean alone;
  private final Consumer<Offer> onAnswered;
  private EngineRequest request;
  private final Requester requester;
  private final EngineAdapter adapter;
  private final ResponseListener listener;
  private final SerialContext context =
      new SerialContext(error -> log.error("unexpected error in an engine attempt", error));

  private StreamHandle current = StreamHandle.NONE;
  private @Nullable ServingError failed;
  private int allowed;

  private boolean cancelled;

  /**
   * Gives the request to these engines, of which there is at least one.
   *
   * @param alone whether no other node has the model, so that this one insists when all decline
   * @param onAnswered receives the engine that begins a successful answer
   */
  EngineAttempts(
      List<Offer> offers,
      boolean alone,
      Consumer<Offer> onAnswered,
      EngineRequest request,
      Requester requester,
      EngineAdapter adapter,
      ResponseListener listener) {
    this.adapter = adapter;
    this.offers = offers.iterator();
    this.onAnswered = onAnswered;
    this.alone = alone;
    // The only engine need not wait for others.
    this.request = alone && offers.size() == 1 ? request.insisting().insisting() : request;
    this.requester = requester;
    this.listener = listener;
  }

  void start() {
    context.execute(this::next);
  }

  private void next() {
    Offer offer = offers.next();
    current = StreamHandle.NONE;
    try {
      EngineRequest ofRound = request;
      adapter.threads().execute(request.isLarge(), () -> adapt(ofRound, offer));
    } catch (RejectedExecutionException e) {
      listener.onFailed(ServingError.noMemory());
    }
  }

  /** Gives the request the form that the engine takes. Runs on any thread. */
  private void adapt(EngineRequest ofRound, Offer offer) {
    try {
      AdaptedRequest adapted = adapter.adapt(ofRound, offer, requester);
      context.execute(() -> send(offer, adapted));
    } catch (MalformedException e) {
      ServingError failure =
          new ServingError(ErrorCode.UNAVAILABLE, String.valueOf(e.getMessage()));
      context.execute(() -> listener.onFailed(failure));
    }
  }

  private void send(Offer offer, AdaptedRequest adapted) {
    EngineRequest named = adapted.request();
    if (cancelled) {
      listener.onFailed(ServingError.cancelled());
    } else if (named.sharesBodyWith(request) || requester.reserve(named.body().length)) {
      current =
          adapted
              .relay()
              .start(
                  answer -> offer.engine().send(offer.model(), named, requester, answer),
                  new Attempt(offer));
      current.request(allowed);
    } else {
      listener.onFailed(ServingError.noMemory());
    }
  }

  /** Ends a round in which no engine has answered. An engine that is full may answer later. */
  private void endRound(ServingError failure) {
    if (declining.isEmpty() || failure.code() == ErrorCode.OVERLOADED) {
      listener.onFailed(failure);
    } else if (alone) {
      offers = declining.iterator();
      declining = new ArrayList<>();
      request = request.insisting();
      next();
    } else {
      listener.onFailed(failure.because(Reason.ENGINE_DECLINED));
    }
  }

  @Override
  public void request(int chunks) {
    context.execute(() -> {
      allowed += chunks;
      current.request(chunks);
    });
  }

  @Override
  public void cancel() {
    context.execute(() -> {
      cancelled = true;
      current.cancel();
    });
  }

  /** Passes on the answer of one engine, or lets the next one try. */
  private final class Attempt extends ForwardingListener {
    private final Offer offer;
    private volatile boolean answering;

    Attempt(Offer offer) {
      super(listener);
      this.offer = offer;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      answering = true;
      if (status < FIRST_ERROR_STATUS) {
        onAnswered.accept(offer);
      }
      super.onHead(status, withWeights(headers));
    }

    /** Names the weights of an answer. Only an engine with the same ones continues a stream. */
    private Map<String, String> withWeights(Map<String, String> headers) {
      if (offer.model().weights().isEmpty()) {
        return headers;
      }
      Map<String, String> all = new HashMap<>(headers);
      all.put(ResponseListener.WEIGHTS, offer.model().weights());
      return all;
    }

    @Override
    public void onFailed(ServingError given) {
      context.execute(() -> {
        ServingError failure = ContextErrors.withCode(request, given);
        if (failure.reasons().contains(Reason.ENGINE_DECLINED)) {
          declining.add(offer);
        }
        failed = failed == null ? failure : failed.or(failure);
        if (answering || cancelled) {
          listener.onFailed(failure);
        } else if (offers.hasNext()) {
          next();
        } else {
          endRound(failed);
        }
      });
    }
  }
}
