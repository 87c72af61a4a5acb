// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.grpc.SynchronizationContext;
import io.rhizome.node.engines.EngineFailure.Kind;
import io.rhizome.node.engines.LocalEngines.Offer;
import io.rhizome.node.protocol.MalformedException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one request to the engines of this node, one after the other, until one begins to answer.
 * The state changes in the {@link SynchronizationContext} only.
 */
final class EngineAttempts implements EngineCall {
  private static final Logger log = LoggerFactory.getLogger(EngineAttempts.class);

  private final Iterator<Offer> offers;
  private final EngineRequest request;
  private final Requester requester;
  private final EngineReply reply;
  private final SynchronizationContext context =
      new SynchronizationContext(
          (thread, error) -> log.error("unexpected error in an engine attempt", error));

  private EngineCall current = EngineCall.NONE;
  private int allowed;
  private boolean answering;
  private boolean cancelled;

  /** Gives the request to these engines, of which there is at least one. */
  EngineAttempts(
      List<Offer> offers, EngineRequest request, Requester requester, EngineReply reply) {
    this.offers = offers.iterator();
    this.request = request;
    this.requester = requester;
    this.reply = reply;
  }

  void start() {
    context.execute(this::next);
  }

  private void next() {
    Offer offer = offers.next();
    EngineRequest named;
    try {
      named = request.withModel(offer.model().ownName());
    } catch (MalformedException e) {
      reply.onFailed(new EngineFailure(Kind.REFUSED, String.valueOf(e.getMessage()), 0));
      return;
    }
    current = offer.engine().send(offer.model(), named, requester, new Attempt());
    current.request(allowed);
  }

  @Override
  public void request(int chunks) {
    context.execute(
        () -> {
          allowed += chunks;
          current.request(chunks);
        });
  }

  @Override
  public void cancel() {
    context.execute(
        () -> {
          cancelled = true;
          current.cancel();
        });
  }

  /** Passes on the answer of one engine, or lets the next one try. */
  private final class Attempt implements EngineReply {
    @Override
    public void onHead(int status, Map<String, String> headers) {
      context.execute(
          () -> {
            answering = true;
            reply.onHead(status, headers);
          });
    }

    @Override
    public void onChunk(byte[] bytes) {
      context.execute(() -> reply.onChunk(bytes));
    }

    @Override
    public void onCompleted() {
      context.execute(reply::onCompleted);
    }

    @Override
    public void onFailed(EngineFailure failure) {
      context.execute(
          () -> {
            if (answering || cancelled || !offers.hasNext()) {
              reply.onFailed(failure);
            } else {
              next();
            }
          });
    }
  }
}
