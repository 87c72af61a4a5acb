// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.SerialContext;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.openai.TaskRequest;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.InboundStream;
import io.rhizome.node.serving.dispatch.reply.Reply;
import io.rhizome.node.serving.dispatch.reply.StreamReply;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.engine.DeferredCall;
import io.rhizome.node.serving.engine.StreamHandle;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers one request at a {@link TaskRoute} by a model that nodes run themselves. The JSON of an
 * answer can be several times the tensors' size, so it is written in pieces, as the client takes
 * them. All state changes in the {@link SerialContext}.
 */
final class TaskRun implements Reply, StreamHandle {
  private static final Logger log = LoggerFactory.getLogger(TaskRun.class);

  /**
   * An answer from this many bytes, such as ten vectors of 384, is written in less than a
   * millisecond.
   */
  private static final int SHORT_ANSWER_BYTES = 16 << 10;

  private final Ingress.Dependencies parts;
  private final TaskRequest task;
  private final Timers clientLoop;
  private final DeferredCall running = new DeferredCall();
  private final InFlightBytes.Hold hold;
  private final SerialContext context = new SerialContext(this::onDefect);

  /** The receiver of the answer; null once the request has ended. */
  private @Nullable StreamReply reply;

  private TaskRequest.@Nullable Answer answer;
  private long wantedPieces;
  private boolean writing;
  private boolean isShort;

  private TaskRun(
      Ingress.Dependencies parts, TaskRequest task, Timers clientLoop, StreamReply reply) {
    this.parts = parts;
    this.task = task;
    this.clientLoop = clientLoop;
    this.reply = reply;
    this.hold =
        parts
            .serving()
            .inFlightBytes()
            .sending(
                () -> fail(new ServingError(ErrorCode.OVERLOADED, "the client reads too slowly")));
  }

  /** Parses a request, if its model has the route's task. */
  static Parsed read(
      Ingress.Dependencies parts,
      TaskRoute route,
      InboundStream inbound,
      Target target,
      ModelMetadataResponse model)
      throws MalformedException, RefusedException {
    byte[] body = inbound.message().body();
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().holdBeside(body.length);
    try {
      RefusedException.reserveOrThrow(hold, (long) TaskRoute.MEMORY_PER_BYTE * body.length);
      ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
      TaskRequest task = route.read(inbound.message(), model, request);
      hold.shrink((TaskRoute.MEMORY_PER_BYTE - 1L) * body.length);
      return new Parsed(
          parts,
          task,
          new InboundRequest(
              TensorBody.encode(request, target, parts.maxBytes(), hold),
              inbound.request(),
              parts.runtime().nanos() + parts.idleTimeoutNanos(),
              inbound.timers(),
              inbound.caller()));
    } finally {
      hold.release();
    }
  }

  /** A request that is ready to run. */
  record Parsed(Ingress.Dependencies parts, TaskRequest task, InboundRequest inbound) {
    StreamHandle start(TrialRequest trial, SampledReplies sampled, StreamReply reply) {
      TaskRun run = new TaskRun(parts, task, inbound.timers(), reply);
      try {
        RefusedException.reserveOrThrow(run.hold, task.keptBytes());
        Reply compared =
            ShadowRun.around(
                sampled.around(run, inbound.request(), inbound.message()), parts, trial, inbound);
        run.running.set(
            parts.serving().serve(inbound, TruncationGuard.around(compared, parts, inbound)));
      } catch (RefusedException e) {
        run.fail(e.error());
      }
      return run;
    }
  }

  @Override
  public void request(int chunks) {
    context.execute(
        () -> {
          wantedPieces += chunks;
          hold.onClientRead();
          writeNextPiece();
        });
  }

  @Override
  public void cancel() {
    running.cancel();
    fail(new ServingError(ErrorCode.CANCELLED, "cancelled by the caller"));
  }

  @Override
  public void answer(InputStream response, RequestTiming timing) {
    try (response) {
      int bytes = response.available();
      RefusedException.reserveOrThrow(hold, bytes);
      ModelInferResponse tensors = RawMessages.inferResponse(RawMessages.bytes(response));
      TaskRequest.Answer body = task.answer(tensors);
      String servedBy =
          tensors
              .getParametersOrDefault(InferenceCodec.SERVED_BY, InferParameter.getDefaultInstance())
              .getStringParam();
      Map<String, String> headers = new HashMap<>();
      headers.put("content-type", body.contentType());
      headers.put(RequestTiming.HEADER, timing.header());
      headers.put(StreamReply.SERVED_BY, servedBy);
      AnsweringModel.of(tensors).forEachHeader(headers::put);
      Truncation.addHeader(tensors, headers::put);
      Runnable begin = () -> context.execute(() -> begin(body, bytes, headers));
      // On the client's loop, the head and a short body leave with one wake-up and one system call.
      if (parts.threads().loops().isCurrentThread()) {
        begin.run();
      } else {
        var unused = clientLoop.schedule(begin, 0);
      }
    } catch (RefusedException e) {
      fail(e.error());
    } catch (MalformedException | RejectedExecutionException e) {
      fail(ApiErrors.of(e));
    } catch (IOException e) {
      fail(new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + e.getMessage()));
    }
  }

  private void begin(TaskRequest.Answer body, int responseBytes, Map<String, String> headers) {
    if (reply != null) {
      answer = body;
      isShort = responseBytes + task.keptBytes() <= SHORT_ANSWER_BYTES;
      reply.onHead(200, headers);
      writeNextPiece();
    }
  }

  private void writeNextPiece() {
    TaskRequest.Answer body = answer;
    if (body == null || writing || wantedPieces == 0) {
      return;
    }
    writing = true;
    wantedPieces--;
    if (isShort) {
      onPiece(body.next(), body.isComplete());
      return;
    }
    try {
      parts
          .threads()
          .blocking()
          .execute(
              () -> {
                byte[] piece = body.next();
                boolean last = body.isComplete();
                context.execute(() -> onPiece(piece, last));
              });
    } catch (RejectedExecutionException e) {
      fail(ApiErrors.of(e));
    }
  }

  private void onPiece(byte[] piece, boolean last) {
    writing = false;
    if (reply == null) {
      return;
    }
    hold.awaitClient(piece.length);
    reply.onChunk(piece);
    if (last) {
      end(StreamReply::onCompleted);
    } else {
      writeNextPiece();
    }
  }

  @Override
  public void fail(ServingError error) {
    context.execute(() -> end(receiver -> receiver.fail(error)));
  }

  private void end(Consumer<StreamReply> outcome) {
    StreamReply receiver = reply;
    reply = null;
    answer = null;
    hold.close();
    if (receiver != null) {
      outcome.accept(receiver);
    }
  }

  private void onDefect(Throwable error) {
    log.error("unexpected error in a request for a task", error);
    fail(new ServingError(ErrorCode.INTERNAL, "internal error"));
  }
}
