// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.reply.Reply;
import io.rhizome.node.serving.dispatch.share.RowsAnswer;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Step;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Executes a unary request. */
final class MessageExecution extends RequestExecution implements Cancellable {
  private static final Logger log = LoggerFactory.getLogger(MessageExecution.class);

  private final TrialRequest trial;

  private final Reply reply;
  private final InboundRequest inbound;

  MessageExecution(
      ServingContext node,
      InboundRequest inbound,
      Runnable release,
      Dispatch dispatch,
      Reply reply) {
    super(node, inbound.request(), inbound.timers(), inbound.caller(), release, dispatch);
    this.inbound = inbound;
    this.trial = inbound.trial();

    this.reply = reply;
  }

  @Override
  Attempt newAttempt(Step.RunHere step) {
    return new Local(step);
  }

  @Override
  RemoteAttempt newAttempt(Step.Forward step) {
    return new Remote(step);
  }

  @Override
  public void onFailed(DispatchError failure) {
    ServingError error = errorOf(failure);
    if (error.code() == ErrorCode.MODEL_FAILED || error.code() == ErrorCode.INVALID) {
      trial.endWithModelError();
    }
    end(error);
  }

  @Override
  void fail(ServingError error) {
    trial.end(false);
    reply.fail(error);
  }

  @Override
  void sendJoined(RowsAnswer answer) {
    succeed(false);
    trial.end(true);
    reply.answer(
        RawMessages.stream(answer.body()), answer.timing().withRestAsQueue(elapsedNanos()));
  }

  private void onAnswer(
      Attempt attempt, InputStream response, RequestTiming timing, @Nullable HopReport report) {
    if (onAnswer(attempt, report)) {
      trial.end(true);
      reply.answer(response, timing.withRestAsQueue(elapsedNanos()));
    } else {
      close(response);
    }
  }

  private static void close(InputStream unwanted) {
    try {
      unwanted.close();
    } catch (IOException e) {
      log.debug("could not close an abandoned response", e);
    }
  }

  /** An attempt on this node's own executor. */
  private final class Local extends Attempt implements LocalRun.Listener {
    private final Step.RunHere step;
    private Cancellable running = () -> {};

    Local(Step.RunHere step) {
      super(step);
      this.step = step;
    }

    @Override
    protected void begin() {
      Supplier<@Nullable Cancellable> run =
          () -> LocalRun.begin(node, inbound, step.version(), path(), span, this);
      Cancellable begun = run.get();
      if (begun != null) {
        running = begun;
      } else if (step.cold() || node.models().isServed(inbound.request().model(), step.version())) {
        ColdRun cold = new ColdRun(node.coldLoads(), inbound, step.version(), context, run, this);
        running = cold;
        cold.begin(node.clock().getAsLong());
      } else {
        failed(new ServingError(ErrorCode.UNAVAILABLE, "just unloaded"));
      }
    }

    @Override
    protected void cancel() {
      running.cancel();
    }

    @Override
    public void answered(InputStream response, RequestTiming timing) {
      context.execute(() -> onAnswer(this, response, timing, null));
    }

    @Override
    public void failed(ServingError error) {
      context.execute(() -> onFailure(this, error, null));
    }
  }

  /** An attempt at a peer. */
  private final class Remote extends RemoteAttempt implements Forwarder.Result {
    Remote(Step.Forward step) {
      super(MessageExecution.this, step);
    }

    @Override
    Cancellable send(NodeId to, HopMetadata hop, @Nullable TraceContext trace) {
      if (inbound.frame() == null) {
        return node.forwarder().forward(to, hop, inbound.message(), trace, this);
      }
      return inbound.withJpeg(
          whole -> node.forwarder().forward(to, hop, whole.message(), trace, this),
          error -> onFailure(error, null));
    }

    @Override
    public void onAnswer(InputStream response, @Nullable HopReport report) {
      traceAnswer(report);
      context.execute(() -> MessageExecution.this.onAnswer(this, response, timing(report), report));
    }

    private RequestTiming timing(@Nullable HopReport report) {
      RequestTiming atPeer =
          report == null
              ? RequestTiming.ZERO
              : Objects.requireNonNullElse(report.timing(), RequestTiming.ZERO)
                  .withRestAsPreparation(report.elapsedNanos());
      return atPeer.withRestAsNetwork(roundTripNanos());
    }
  }
}
