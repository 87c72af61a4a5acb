// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.share.ShareHolders;
import io.rhizome.scheduler.share.SharePlan;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Drives the {@link SharePlan} of one request: sends its parts, and joins their answers.
 *
 * <p>A part that is lost or rejected goes to another holder. For anything else, such as a bad row
 * or a version that is gone, the run gives up, and the request runs whole. The client thus never
 * sees the error of a part, whose indexes would not be its own.
 *
 * <p>All state is confined to the {@link SerialContext}.
 */
public final class SharedRun implements PartCall.Listener {
  /** The interval at which new holders and silent ones are noticed if no part ends. */
  private static final long TICK_NANOS = 250_000_000L;

  /** The longest wait for parts whose holders are all in doubt. A standby then gets the whole. */
  private static final long PATIENCE_NANOS = 2_000_000_000L;

  /** The run's access to its node. Methods must not block. */
  public interface Port {
    /** Returns the current view, for a request of one row. */
    ClusterView view();

    /** Returns the name with which a node signs its answers. */
    String nameOf(NodeId holder);

    /**
     * Sends a part as an ordinary request.
     *
     * @param waitingNanos the time that the present holders need for the rows that still wait
     */
    void send(Request request, byte[] message, long waitingNanos, PartCall call);

    /** Runs a task after a delay. */
    Cancellable schedule(Runnable task, long delayNanos);

    /** Runs a task that takes time linear in these bytes, off the event loops if they are many. */
    void parse(long bytes, Runnable task);
  }

  private final Port port;
  private final Rows rows;
  private final ShareHolders holders;
  private final SharePlan plan;
  private final InFlightBytes.Hold hold;
  private final CompletableFuture<RowsResponse> result;
  private final SerialContext context;
  private final Map<PartCall, SharePlan.Part> running = new LinkedHashMap<>();
  private final SortedMap<SharePlan.Part, RowsResponse> answers =
      new TreeMap<>(Comparator.comparingInt(SharePlan.Part::from));
  private final long startedNanos;
  private long healthyNanos;
  private int rejections;

  /** The weights that the answers so far have named. */
  private @Nullable String weights;

  private Cancellable timer = () -> {};

  /**
   * Creates a run.
   *
   * @param hold takes the memory of the answers
   * @param result gets the answer, or fails if the run gives up. Cancelling it stops all parts.
   */
  public SharedRun(
      Port port,
      Rows rows,
      ShareHolders holders,
      InFlightBytes.Hold hold,
      CompletableFuture<RowsResponse> result) {
    this.port = port;
    this.rows = rows;
    this.holders = holders;
    this.hold = hold;
    this.result = result;
    this.plan = new SharePlan(rows.work());
    this.context = new SerialContext(result::completeExceptionally);
    this.startedNanos = port.view().nowNanos();
    this.healthyNanos = startedNanos;
  }

  /** Sends the first parts. */
  public void start() {
    var _ = result.whenComplete((answer, failure) -> context.execute(this::stop));
    context.execute(this::onTick);
  }

  private void onTick() {
    if (!result.isDone() && !plan.isComplete()) {
      timer = port.schedule(() -> context.execute(this::onTick), TICK_NANOS);
      sendParts();
    }
  }

  private void sendParts() {
    ClusterView view = port.view();
    List<SharePlan.Offer> offers = holders.offers(view);
    for (SharePlan.Part part : plan.assign(view.nowNanos(), offers)) {
      PartCall call = new PartCall(hold, this);
      byte[] message = rows.part(part.from(), part.to());
      running.put(call, part);
      port.send(
          holders.requestAt(part.holder(), message.length), message, plan.waitingNanos(), call);
    }
    if (!offers.isEmpty()
        || running.values().stream()
            .flatMap(part -> view.node(part.holder()).stream())
            .anyMatch(node -> !node.isDoubted())) {
      healthyNanos = view.nowNanos();
    }
    holders.onWaiting(plan.waitingNanos());
    // Finished parts are worth a wait for a full holder, of about a second for each.
    boolean awaitsRoom = rejections < answers.size() && holders.hasResting();
    if ((running.isEmpty() && !awaitsRoom) || view.nowNanos() - healthyNanos > PATIENCE_NANOS) {
      giveUp("no holder takes a part");
    }
  }

  @Override
  public void onAnswer(PartCall call, RowsResponse answer) {
    onEnd(call, part -> addAnswer(part, answer));
  }

  @Override
  public void onFailure(PartCall call, ServingError error) {
    onEnd(
        call,
        part -> {
          call.handle().cancel();
          addFailure(part, error);
        });
  }

  private void onEnd(PartCall call, Consumer<SharePlan.Part> outcome) {
    context.execute(() -> {
      SharePlan.Part part = result.isDone() ? null : running.remove(call);
      if (part != null) {
        outcome.accept(part);
      }
    });
  }

  private void addAnswer(SharePlan.Part part, RowsResponse answer) {
    try {
      rows.check(answer);
    } catch (IOException e) {
      result.completeExceptionally(e);
      return;
    }
    if (!holders.hasSameWeights(part.holder())) {
      addFailure(part, new ServingError(ErrorCode.UNSUITABLE, "its weights have changed"));
      return;
    }
    String servedBy = answer.headers().get(ResponseListener.SERVED_BY);
    if (servedBy != null && !servedBy.equals(port.nameOf(part.holder()))) {
      addFailure(part, new ServingError(ErrorCode.UNSUITABLE, servedBy + " answered in its place"));
      return;
    }
    // Gossip tells of new weights later than an answer does. Nodes of 0.6 name none.
    String named = answer.headers().get(ResponseListener.WEIGHTS);
    if (named != null && weights != null && !named.equals(weights)) {
      giveUp("its parts were answered by different weights");
      return;
    }
    weights = named == null ? weights : named;
    answers.put(part, answer);
    cancel(plan.onAnswer(port.view().nowNanos(), part));
    if (plan.isComplete()) {
      port.parse(answers.values().stream().mapToLong(each -> each.body().length).sum(), this::join);
    } else {
      sendParts();
    }
  }

  private void addFailure(SharePlan.Part part, ServingError error) {
    plan.onFailure(part);
    switch (error.code()) {
      case OVERLOADED -> {
        rejections++;
        holders.onOverloaded(port.view().nowNanos(), part.holder());
      }
      case UNAVAILABLE, MAY_HAVE_RUN, UNKNOWN_MODEL, FORBIDDEN, UNSUITABLE ->
          holders.onLost(part.holder());
      default -> {
        giveUp(error.message());
        return;
      }
    }
    sendParts();
  }

  private void join() {
    try {
      result.complete(rows.join(answers, timing()));
    } catch (IOException | RuntimeException e) {
      result.completeExceptionally(e);
    }
  }

  /** Returns the times of the busiest holder. The waits of parts overlap, so they are left out. */
  private RequestTiming timing() {
    Map<NodeId, RequestTiming> byHolder = new TreeMap<>();
    answers.forEach((part, answer) -> {
      RequestTiming took = answer.timing();
      byHolder.merge(
          part.holder(),
          new RequestTiming(0, 0, took.preparationNanos(), took.modelNanos()),
          RequestTiming::plus);
    });
    RequestTiming sum =
        Collections.max(byHolder.values(), Comparator.comparingLong(RequestTiming::totalNanos));
    double scale =
        Math.min(
            1, (double) (port.view().nowNanos() - startedNanos) / Math.max(1, sum.totalNanos()));
    return new RequestTiming(
        0, 0, (long) (scale * sum.preparationNanos()), (long) (scale * sum.modelNanos()));
  }

  private void giveUp(String why) {
    result.completeExceptionally(new IOException(why));
  }

  private void stop() {
    timer.cancel();
    cancel(List.copyOf(running.values()));
  }

  private void cancel(List<SharePlan.Part> parts) {
    for (PartCall call : List.copyOf(running.keySet())) {
      if (parts.contains(running.get(call))) {
        running.remove(call);
        call.handle().cancel();
      }
    }
  }
}
