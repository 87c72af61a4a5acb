// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.mesh.transport.AttemptPath;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.DispatchDriver.Attempt;
import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An attempt that forwards the request to a peer. Builds the hop metadata, traces the hop and
 * reports failures. Subclasses send the request and handle the response.
 */
abstract class RemoteAttempt extends Attempt implements Forwarder.Failures {
  private static final Logger log = LoggerFactory.getLogger(RemoteAttempt.class);

  private final RequestExecution execution;
  private final AttemptPath path;
  private final Step.Forward step;
  private Tracing.@Nullable Span hopSpan;
  private Cancellable sent = () -> {};
  private long sentNanos;

  RemoteAttempt(RequestExecution execution, Step.Forward step) {
    super(step);
    this.execution = execution;
    this.step = step;
    this.path = execution.nextAttemptPath(this::onStalled);
  }

  /** Sends the request. */
  abstract Cancellable send(NodeId to, HopMetadata hop, @Nullable TraceContext trace);

  @Override
  protected final void begin() {
    ServingContext node = execution.node;
    Request onward = execution.request().forwardedBy(node.self(), step.target());
    HopMetadata hop =
        new HopMetadata(
            budgetMicros(),
            onward.path().hopLimit(),
            onward.model(),
            onward.version(),
            onward.path().visited(),
            onward.client().tenant(),
            onward.client().origin(),
            node.observed() ? onward.priority().level() : HopMetadata.UNCOUNTED,
            step.target(),
            onward.alias());
    node.counters().addHop(step.to());
    Tracing.Span parent = execution.span;
    hopSpan = parent == null ? null : parent.forward(node.view().nameOf(step.to()));
    sentNanos = node.clock().getAsLong();
    sent = send(step.to(), hop, hopSpan == null ? null : hopSpan.context());
  }

  /**
   * Rounds the budget up to milliseconds, so that similar requests have the same header and HTTP/2
   * sends only its index. This node enforces the exact deadline.
   */
  private long budgetMicros() {
    return TimeUnit.MILLISECONDS.toMicros(
        TimeUnit.NANOSECONDS.toMillis(step.timeoutNanos() - 1) + 1);
  }

  @Override
  public final boolean isRepeatable() {
    return execution.request().repeatable();
  }

  @Override
  public final @Nullable String checkRelay(Member relay) {
    ClusterView view = execution.view();
    return view.rules(execution.request()).checkTransit(view, relay.id());
  }

  @Override
  public final AttemptPath path() {
    return path;
  }

  @Override
  protected final void onQuiet() {
    path.onQuiet();
  }

  private void onStalled() {
    execution.driver().onStalled(this);
  }

  /** Returns the nodes between this one and the holder. */
  final List<NodeId> via() {
    List<NodeId> via = new ArrayList<>(path.relays());
    if (!holder().equals(step.to())) {
      via.add(step.to());
    }
    return via;
  }

  private List<String> relayNames() {
    return path.relays().stream().map(execution.node.view()::nameOf).toList();
  }

  private void logRelays() {
    if (log.isDebugEnabled()) {
      for (String relay : relayNames()) {
        log.debug(
            "a request for model '{}' was sent to {} via {}",
            execution.request().model(),
            execution.node.view().nameOf(step.to()),
            relay);
      }
    }
  }

  @Override
  protected final void cancel() {
    sent.cancel();
  }

  /** Returns the node that is to run the request. */
  final NodeId holder() {
    return Objects.requireNonNullElse(step.target(), step.to());
  }

  /** Returns the time since the request was sent. */
  final long roundTripNanos() {
    return execution.node.clock().getAsLong() - sentNanos;
  }

  /** Ends the attempt's span after a successful response. */
  final void traceAnswer() {
    logRelays();
    if (hopSpan != null) {
      hopSpan.end();
    }
  }

  @Override
  public final void onFailure(ServingError error, @Nullable HopReport report) {
    logRelays();
    if (hopSpan != null) {
      hopSpan.fail(error);
    }
    execution.context.execute(() -> execution.onFailure(this, error, report));
  }

  @Override
  public final void onBroken(String failure, boolean sent) {
    logRelays();
    List<String> relays = relayNames();
    String why =
        relays.isEmpty() ? failure : failure + ", via " + String.join(" and then ", relays);
    if (hopSpan != null) {
      hopSpan.fail(why);
    }
    Failure.Kind kind = sent ? Failure.Kind.BROKEN : Failure.Kind.REFUSED;
    execution.context.execute(() -> execution.driver().onBroken(this, new Failure(kind, why)));
  }
}
