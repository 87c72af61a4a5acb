// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.share.RowsResponse;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Dispatch;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Step;
import java.io.InputStream;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Executes a request for tensors, whose response comes whole. */
final class MessageExecution extends RequestExecution {
  MessageExecution(
      ServingContext node,
      InboundRequest inbound,
      Runnable release,
      Dispatch dispatch,
      ResponseListener listener) {
    super(node, inbound, release, dispatch, listener);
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
      inbound().trial().endWithModelError();
    }
    end(error);
  }

  @Override
  void fail(ServingError error) {
    inbound().trial().end(false);
    listener.onFailed(error);
  }

  @Override
  void sendJoined(RowsResponse joined) {
    succeed(false);
    send(Response.of(joined.body(), joined.timing()));
  }

  private void onResponse(
      Attempt attempt, NodeId holder, Response response, @Nullable HopReport report) {
    if (onAnswer(attempt, report)) {
      inbound().stats().setServedBy(node.view().nameOf(holder));
      send(response);
    } else {
      response.close();
    }
  }

  private void send(Response response) {
    inbound().trial().end(true);
    listener.onResponse(response.with(withWaits(response.timing())));
  }

  /** An attempt on this node's own executor. */
  private final class Local extends Attempt implements ResponseListener.Unary {
    private final Step.RunHere step;
    private Cancellable running = () -> {};

    Local(Step.RunHere step) {
      super(step);
      this.step = step;
    }

    @Override
    protected void begin() {
      Supplier<@Nullable Cancellable> run =
          () -> LocalRun.begin(node, inbound(), step.version(), path(), span, this);
      Cancellable begun = run.get();
      if (begun != null) {
        running = begun;
      } else if (step.cold() || node.models().isServed(request().model(), step.version())) {
        ColdRun cold = new ColdRun(node.coldLoads(), inbound(), step.version(), context, run, this);
        running = cold;
        cold.begin(node.clock().getAsLong());
      } else {
        onFailed(new ServingError(ErrorCode.UNAVAILABLE, "just unloaded"));
      }
    }

    @Override
    protected void cancel() {
      running.cancel();
    }

    @Override
    public void onResponse(Response response) {
      context.execute(() -> MessageExecution.this.onResponse(this, node.self(), response, null));
    }

    @Override
    public void onFailed(ServingError error) {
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
      Function<InboundRequest, Cancellable> forward =
          whole ->
              node.forwarder().forward(to, hop, whole.forModel().message().bytes(), trace, this);
      return inbound().forModel().frame() == null
          ? forward.apply(inbound())
          : inbound().withJpeg(forward, error -> onFailure(error, null));
    }

    @Override
    public void onAnswer(InputStream body, @Nullable HopReport report) {
      traceAnswer();
      context.execute(() -> onResponse(this, holder(), new Response(body, timing(report)), report));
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
