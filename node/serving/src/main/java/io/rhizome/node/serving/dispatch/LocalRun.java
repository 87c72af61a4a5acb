// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.tasks.ImageSteps;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.share.InferRows;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.Batch;
import io.rhizome.scheduler.admission.Ticket;
import io.rhizome.store.Manifest;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An attempt on the local executor: reads the tensors, waits for admission, runs the model and
 * builds the response.
 *
 * <p>Calls exactly one method of its listener, or at most one after cancellation. Thread-safe.
 */
final class LocalRun implements AdmissionDriver.Run, Executor.Responses, Cancellable {

  private final ServingContext node;
  private final Manifest model;
  private final ModelUse use;
  private final InferenceCodec.Decoded decoded;
  private final Inference inference;
  private final String path;
  private final boolean ofBatchClass;
  private final long work;
  private final RunTimer timing;
  private final ResponseListener listener;
  private final Ticket<AdmissionDriver.Run> ticket;
  private List<Integer> truncated = List.of();
  private int tokenLimit;
  private @Nullable ModelInferResponse response;
  private @Nullable Cancellable running;
  private boolean cancelled;

  private LocalRun(
      ServingContext node,
      InboundRequest inbound,
      ReadyModel model,
      ModelUse use,
      InferenceCodec.Decoded decoded,
      String path,
      RunTimer timing,
      ResponseListener listener) {
    this.node = node;
    this.model = model.manifest();
    this.use = use;
    this.decoded = decoded;
    this.inference =
        new Inference(
            model.id(),
            decoded.inputs(),
            decoded.outputs(),
            inbound.deadlineNanos(),
            decoded.classes(),
            new Requester(
                inbound.request().priority().level(), inbound.request().client().tenant()),
            decoded.textTokens(),
            decoded.prompt());
    this.path = path;
    this.timing = timing;
    this.listener = listener;
    Request request = inbound.request();
    this.work = request.work();
    this.ofBatchClass = request.priority() == Priority.BATCH;
    this.ticket =
        new Ticket<>(
            request.model(),
            request.client().tenant(),
            request.priority(),
            inbound.deadlineNanos(),
            node.executor()
                .batch(inference)
                .map(batch -> new Batch(batch.kind(), batch.rows(), batch.mostRows()))
                .orElse(null),
            this);
  }

  /**
   * Starts an attempt.
   *
   * @param path the nodes that the request visited, for the response
   * @return null, without any callback, if the version is not loaded
   */
  static @Nullable Cancellable begin(
      ServingContext node,
      InboundRequest inbound,
      long version,
      String path,
      Tracing.@Nullable Span span,
      ResponseListener listener) {
    Optional<ReadyModel> model = node.models().ready(inbound.request().model(), version);
    if (model.isEmpty()) {
      return null;
    }
    AttachedFrame frame = inbound.forModel().frame();
    if (frame != null && !ImageSteps.areDeclaredBy(model.get().manifest())) {
      return inbound.withJpeg(
          whole -> beginOrFail(node, whole, version, path, span, listener), listener::onFailed);
    }
    ModelUse use = node.models().use(model.get().id());
    if (!use.begin(node.clock().getAsLong())) {
      return null;
    }
    Manifest manifest = model.get().manifest();
    RunTimer timing =
        new RunTimer(
            node.counters().model(manifest.name(), manifest.version()), node.clock(), span);
    InferenceCodec.Decoded decoded;
    try {
      TensorMessage message = inbound.forModel().message();
      decoded =
          frame == null ? InferenceCodec.decode(message.parse()) : frame.decode(message.bytes());
    } catch (MalformedException e) {
      ServingError error = new ServingError(ErrorCode.INVALID, String.valueOf(e.getMessage()));
      use.end();
      timing.failed(error);
      listener.onFailed(error);
      return () -> {};
    }
    LocalRun run = new LocalRun(node, inbound, model.get(), use, decoded, path, timing, listener);
    timing.queued();
    run.ticket.setCost(node.admission().runTimes().workerNanos(manifest.name(), run.work));
    // The last parts of a shared request are single rows. Queries must not queue behind them.
    int fewestParts = run.isPart() ? 2 : 1;
    node.admission().offer(run.ticket, Math.max(fewestParts, node.executor().parts(run.inference)));
    return run;
  }

  private static Cancellable beginOrFail(
      ServingContext node,
      InboundRequest inbound,
      long version,
      String path,
      Tracing.@Nullable Span span,
      ResponseListener listener) {
    Cancellable begun = begin(node, inbound, version, path, span, listener);
    if (begun == null) {
      listener.onFailed(new ServingError(ErrorCode.UNAVAILABLE, "just unloaded"));
      return () -> {};
    }
    return begun;
  }

  @Override
  public void run(List<AdmissionDriver.Run> call) {
    if (call.size() == 1) {
      began(node.executor().infer(inference, this));
      return;
    }
    List<LocalRun> runs = call.stream().map(LocalRun.class::cast).toList();
    runs.stream().skip(1).forEach(run -> run.timing.joinedBatch());
    List<Cancellable> started =
        node.executor()
            .inferTogether(
                runs.stream().map(run -> new Executor.Call(run.inference, run)).toList());
    for (int i = 0; i < runs.size(); i++) {
      runs.get(i).began(started.get(i));
    }
  }

  private void began(Cancellable started) {
    synchronized (this) {
      running = started;
      if (!cancelled) {
        return;
      }
    }
    started.cancel();
  }

  @Override
  public void refused(String why, long retryNanos) {
    fail(new ServingError(ErrorCode.OVERLOADED, why, retryNanos));
  }

  @Override
  public void expired() {
    fail(new ServingError(ErrorCode.DEADLINE_EXCEEDED, "the deadline passed in the queue"));
  }

  @Override
  public void cancel() {
    if (node.admission().cancel(ticket)) {
      fail(new ServingError(ErrorCode.CANCELLED, "cancelled in the queue"));
      return;
    }
    Cancellable started;
    synchronized (this) {
      cancelled = true;
      started = running;
    }
    if (started != null) {
      started.cancel();
    }
  }

  @Override
  public void onStarted() {
    timing.started();
  }

  @Override
  public void onTruncated(List<Integer> rows, int limit) {
    truncated = rows;
    tokenLimit = limit;
  }

  @Override
  public void onTimed(Executor.Times times) {
    timing.divide(times);
  }

  @Override
  public void onResponse(List<Tensor> outputs) {
    timing.ran();
    ModelInferResponse answer =
        InferenceCodec.encode(
            model,
            decoded.id(),
            outputs,
            truncated,
            tokenLimit,
            node.view().nameOf(node.self()),
            path);
    if (isPart() && node.executor().hasIndependentRows(inference.model())) {
      answer = InferRows.confirm(answer);
    }
    if (ofBatchClass) {
      // A job's bill rests on this time, which the requests of one model call share.
      answer = InferenceCodec.withRunTime(answer, timing.workerNanos() / ticket.call().size());
    }
    // ModelInfer is unary, so only the last response is kept.
    response = answer;
  }

  @Override
  public void onCompleted() {
    timing.recordCost(node.admission().runTimes(), model.name(), work, ticket.call().size());
    node.admission().ended(ticket, timing.workerNanos());
    ModelInferResponse answer = response;
    if (answer == null) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the model gave no response"));
      return;
    }
    use.end();
    listener.onResponse(Response.of(answer, timing.answered()));
  }

  @Override
  public void onFailed(InferenceException failure) {
    node.admission().ended(ticket, timing.workerNanos());
    fail(ServingError.of(failure));
  }

  private boolean isPart() {
    return decoded.id().equals(InferRows.PART_ID);
  }

  private void fail(ServingError error) {
    use.end();
    timing.failed(error);
    listener.onFailed(error);
  }
}
