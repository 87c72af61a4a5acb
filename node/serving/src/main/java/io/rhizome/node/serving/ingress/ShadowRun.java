// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.ResponseComparer;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes an answer on to its client, and then runs the request on the other version of a rollout,
 * so that both answers can be compared.
 *
 * <p>The second run keeps the request's tenant, origin and names, so the same routes bind it. It
 * has the lowest class, takes no permit, is charged no tokens, and never reaches the client.
 */
final class ShadowRun implements ResponseListener.Unary {
  private static final Logger log = LoggerFactory.getLogger(ShadowRun.class);

  /** The client waits while its answer is copied, which takes about a millisecond at this size. */
  private static final int MAX_ANSWER_BYTES = 4 << 20;

  private final Ingress.Dependencies parts;
  private final ResponseComparer comparer;
  private final InboundRequest inbound;
  private final ResponseListener client;
  private final InFlightBytes.Hold hold;

  private ShadowRun(
      Ingress.Dependencies parts,
      ResponseComparer comparer,
      InboundRequest inbound,
      ResponseListener client) {
    this.parts = parts;
    this.comparer = comparer;
    this.inbound = inbound;
    this.client = client;
    this.hold = parts.serving().inFlightBytes().hold();
  }

  /** Returns {@code client} itself unless the request's trial compares answers. */
  static ResponseListener around(
      ResponseListener client, Ingress.Dependencies parts, InboundRequest inbound) {
    ResponseComparer comparer = inbound.trial().comparer();
    return comparer == null || !parts.serving().mayRepeat(inbound.request())
        ? client
        : new ShadowRun(parts, comparer, inbound, client);
  }

  @Override
  public void onResponse(Response response) {
    if (!select(response.size())) {
      client.onResponse(response);
      return;
    }
    byte[] answer;
    try {
      answer = response.bytes();
    } catch (IOException e) {
      end();
      client.onFailed(Response.unreadable(e));
      return;
    }
    try {
      client.onResponse(Response.of(answer, response.timing()));
    } finally {
      offload(() -> runOtherVersion(answer));
    }
  }

  @Override
  public void onFailed(ServingError error) {
    client.onFailed(error);
  }

  private boolean select(int bytes) {
    if (bytes > MAX_ANSWER_BYTES || !comparer.select()) {
      return false;
    }
    AttachedFrame frame = inbound.forModel().frame();
    long frameBytes = frame == null ? 0 : frame.image().sizeBytes();
    if (!reserve(frameBytes + bytes + inbound.forModel().message().size())) {
      end();
      return false;
    }
    return true;
  }

  /** Reserves memory only in the first half of the budget, so that no client is refused for it. */
  private boolean reserve(long bytes) {
    InFlightBytes budget = parts.serving().inFlightBytes();
    return budget.held() + bytes <= budget.limit() / 2 && hold.grow(bytes);
  }

  private void runOtherVersion(byte[] answer) {
    Request first = inbound.request();
    long other = comparer.otherThan(first.version());
    byte[] renamed =
        ModelNames.renamed(inbound.forModel().message().bytes(), new Target(first.model(), other));
    InboundRequest second =
        new InboundRequest(
            new InboundRequest.ForModel(TensorMessage.of(renamed), inbound.forModel().frame()),
            first.withVersion(other).withPriority(Priority.BATCH),
            parts.runtime().nanos() + parts.defaultTimeoutNanos(),
            inbound.timers(),
            null);
    var _ = parts.serving().serveUncounted(second, new OtherResponse(answer));
  }

  /** Runs a step off the thread that answers clients. */
  private void offload(Runnable step) {
    try {
      parts.threads().blocking().execute(step);
    } catch (RejectedExecutionException busy) {
      end();
    }
  }

  private void end() {
    hold.close();
    comparer.release();
  }

  private final class OtherResponse implements ResponseListener.Unary {
    private final byte[] answer;

    OtherResponse(byte[] answer) {
      this.answer = answer;
    }

    @Override
    public void onResponse(Response response) {
      byte[] other;
      try (response) {
        if (response.size() > MAX_ANSWER_BYTES || !reserve(response.size())) {
          end();
          return;
        }
        other = response.bytes();
      } catch (IOException e) {
        log.debug("cannot read the answer of a second run", e);
        end();
        return;
      }
      offload(() -> {
        try {
          comparer.compare(inbound.request().version(), answer, other);
        } finally {
          end();
        }
      });
    }

    /** The trial counts errors only on the requests of clients. */
    @Override
    public void onFailed(ServingError error) {
      end();
    }
  }
}
