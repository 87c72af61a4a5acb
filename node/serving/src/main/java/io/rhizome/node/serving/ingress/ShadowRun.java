// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.AnswerComparer;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.reply.Reply;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.io.InputStream;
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
final class ShadowRun implements Reply {
  private static final Logger log = LoggerFactory.getLogger(ShadowRun.class);

  /** The client waits while its answer is copied, which takes about a millisecond at this size. */
  private static final int MAX_ANSWER_BYTES = 4 << 20;

  private final Ingress.Dependencies parts;
  private final AnswerComparer comparer;
  private final InboundRequest inbound;
  private final Reply client;
  private final InFlightBytes.Hold hold;

  private ShadowRun(
      Ingress.Dependencies parts, AnswerComparer comparer, InboundRequest inbound, Reply client) {
    this.parts = parts;
    this.comparer = comparer;
    this.inbound = inbound;
    this.client = client;
    this.hold = parts.serving().inFlightBytes().hold();
  }

  /** Returns {@code client} itself unless the request's trial compares answers. */
  static Reply around(
      Reply client, Ingress.Dependencies parts, TrialRequest trial, InboundRequest inbound) {
    AnswerComparer comparer = trial.comparer();
    return comparer == null || !parts.serving().mayRepeat(inbound.request())
        ? client
        : new ShadowRun(parts, comparer, inbound, client);
  }

  @Override
  public void answer(InputStream response, RequestTiming timing) {
    if (!select(response)) {
      client.answer(response, timing);
      return;
    }
    byte[] answer;
    try (response) {
      answer = RawMessages.bytes(response);
    } catch (IOException e) {
      end();
      client.fail(
          new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
      return;
    }
    try {
      client.answer(RawMessages.stream(answer), timing);
    } finally {
      offload(() -> runOtherVersion(answer));
    }
  }

  @Override
  public void fail(ServingError error) {
    client.fail(error);
  }

  private boolean select(InputStream response) {
    int bytes = sizeOf(response);
    if (bytes > MAX_ANSWER_BYTES || !comparer.select()) {
      return false;
    }
    AttachedFrame frame = inbound.frame();
    long frameBytes = frame == null ? 0 : frame.image().sizeBytes();
    if (!reserve(frameBytes + bytes + inbound.message().length)) {
      end();
      return false;
    }
    return true;
  }

  private static int sizeOf(InputStream response) {
    try {
      return response.available();
    } catch (IOException e) {
      log.debug("an answer of unknown size is not compared", e);
      return Integer.MAX_VALUE;
    }
  }

  /** Reserves memory only in the first half of the budget, so that no client is refused for it. */
  private boolean reserve(long bytes) {
    InFlightBytes budget = parts.serving().inFlightBytes();
    return budget.held() + bytes <= budget.limit() / 2 && hold.grow(bytes);
  }

  private void runOtherVersion(byte[] answer) {
    Request first = inbound.request();
    long other = comparer.otherThan(first.version());
    InboundRequest second =
        new InboundRequest(
            ModelNames.renamed(inbound.message(), new Target(first.model(), other)),
            first.withVersion(other).withPriority(Priority.BATCH),
            parts.runtime().nanos() + parts.defaultTimeoutNanos(),
            inbound.timers(),
            null,
            TrialRequest.NONE,
            inbound.frame());
    var unused = parts.serving().serveUncounted(second, new OtherReply(answer));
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

  private final class OtherReply implements Reply {
    private final byte[] answer;

    OtherReply(byte[] answer) {
      this.answer = answer;
    }

    @Override
    public void answer(InputStream response, RequestTiming timing) {
      byte[] other;
      try (response) {
        int bytes = sizeOf(response);
        if (bytes > MAX_ANSWER_BYTES || !reserve(bytes)) {
          end();
          return;
        }
        other = RawMessages.bytes(response);
      } catch (IOException e) {
        log.debug("cannot read the answer of a second run", e);
        end();
        return;
      }
      offload(
          () -> {
            try {
              comparer.compare(inbound.request().version(), answer, other);
            } finally {
              end();
            }
          });
    }

    /** The trial counts errors only on the requests of clients. */
    @Override
    public void fail(ServingError error) {
      end();
    }
  }
}
