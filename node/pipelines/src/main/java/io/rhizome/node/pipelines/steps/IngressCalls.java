// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.steps;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.image.ImageException;
import io.rhizome.node.executor.image.UprightImage;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.dispatch.AttachedFrame;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.IngressBody;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.ingress.TensorBody;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Makes the calls of one {@link StepRun} as requests that enter at this node. Thread-safe. */
public final class IngressCalls implements StepRun.Calls, Cancellable {
  /** A request's own error says more than a time-out here, so it gets this much longer to come. */
  private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Dependencies parts;
  private final Sender sender;
  private final long deadlineNanos;
  private volatile Cancellable current = () -> {};
  private volatile boolean cancelled;
  private final AtomicReference<RequestTiming> spent = new AtomicReference<>(RequestTiming.ZERO);
  private volatile @Nullable UprightImage decoded;

  /**
   * The shared parts of a node.
   *
   * @param maxBytes the size limit of a request
   */
  public record Dependencies(
      Ingress ingress,
      InFlightBytes memory,
      Executor blocking,
      int maxBytes,
      NodeRuntime runtime) {}

  /** Creates the calls of an input whose steps must end by the deadline. */
  public IngressCalls(Dependencies parts, Sender sender, long deadlineNanos) {
    this.parts = parts;
    this.sender = sender;
    this.deadlineNanos = deadlineNanos;
  }

  @Override
  public CompletableFuture<ModelInferResponse> infer(
      String model, StepInput input, @Nullable Duration limit) {
    long leftNanos = deadlineNanos - parts.runtime().nanos();
    // An escalation leaves time to answer without it.
    long timeoutNanos =
        limit == null ? leftNanos : Math.min(TimeUnit.NANOSECONDS.convert(limit), leftNanos / 2);
    StepListener reply = new StepListener(model);
    if (cancelled || timeoutNanos <= 0) {
      reply.expire();
      return reply.response;
    }
    Body body =
        new Body(
            new IngressBody.Name(model, 0),
            input,
            timeoutNanos,
            parts.maxBytes(),
            parts.memory().hold(),
            input instanceof StepInput.Picture picture
                ? new AttachedFrame(
                    picture.image(), picture.camera(), parts.blocking(), parts.maxBytes())
                : null);
    Cancellable call = parts.ingress().serve(sender, body, reply);
    current = call;
    // The lookup of a model's metadata does not know the deadline.
    var _ =
        parts
            .runtime()
            .orTimeout(
                reply.response.copy(),
                Duration.ofNanos(timeoutNanos + Math.min(GRACE_NANOS, timeoutNanos / 2)))
            .whenComplete((response, failure) -> {
              if (failure instanceof TimeoutException) {
                reply.expire();
                call.cancel();
              }
            });
    return reply.response;
  }

  @Override
  public CompletableFuture<StepInput> crop(StepInput image, JsonNode box) {
    return CompletableFuture.completedFuture(image)
        .thenApplyAsync(whole -> cropNow(whole, box), parts.blocking());
  }

  private StepInput cropNow(StepInput whole, JsonNode box) {
    int xmin = box.path("xmin").asInt();
    int ymin = box.path("ymin").asInt();
    int xmax = box.path("xmax").asInt();
    int ymax = box.path("ymax").asInt();
    if (whole instanceof StepInput.Picture picture) {
      return new StepInput.Picture(picture.image().crop(xmin, ymin, xmax, ymax), "");
    }
    try {
      UprightImage image = decoded;
      if (image == null) {
        image = UprightImage.decode(whole.file().asReadOnlyByteBuffer());
        decoded = image;
      }
      byte[] jpeg = image.crop(xmin, ymin, xmax, ymax);
      return new StepInput.Payload(UnsafeByteOperations.unsafeWrap(jpeg), List.of());
    } catch (ImageException | MalformedException | IOException e) {
      throw new CompletionException(
          new MalformedException("a box cannot be cut out of the input: " + e.getMessage(), e));
    }
  }

  @Override
  public void cancel() {
    cancelled = true;
    current.cancel();
  }

  /** Returns the sum over the calls that were answered. */
  RequestTiming timing() {
    return Objects.requireNonNull(spent.get());
  }

  private record Body(
      Name name,
      StepInput input,
      long timeoutNanos,
      int maxBytes,
      InFlightBytes.Hold hold,
      @Nullable AttachedFrame frame)
      implements TensorBody {
    @Override
    public boolean isLarge() {
      return input.isLarge();
    }

    @Override
    public boolean needsMetadata() {
      return true;
    }

    @Override
    public TensorMessage read(Target target, ModelMetadataResponse model)
        throws MalformedException, RefusedException {
      return TensorBody.forTarget(input.toRequest(model, maxBytes, hold), target, maxBytes, hold);
    }

    @Override
    public void release() {
      hold.release();
    }
  }

  private final class StepListener implements ResponseListener.Unary {
    final CompletableFuture<ModelInferResponse> response = new CompletableFuture<>();
    private final String model;

    StepListener(String model) {
      this.model = model;
    }

    @Override
    public void onResponse(Response answer) {
      spent.accumulateAndGet(answer.timing(), RequestTiming::plus);
      try (answer) {
        int bytes = answer.size();
        if (bytes > StepResponse.MAX_BYTES) {
          onFailed(
              new ServingError(
                  ErrorCode.TOO_LARGE,
                  "model '%s' answered with %d bytes, and a step reads %d at most; give it a task or --postprocess"
                      .formatted(model, bytes, StepResponse.MAX_BYTES)));
          return;
        }
        ModelInferResponse parsed = answer.tensors();
        if (bytes <= ParserThreads.SMALL_BYTES) {
          response.complete(parsed);
        } else {
          parts.blocking().execute(() -> response.complete(parsed));
        }
      } catch (IOException | RejectedExecutionException e) {
        response.completeExceptionally(e);
      }
    }

    @Override
    public void onFailed(ServingError error) {
      response.completeExceptionally(new RefusedException(error));
    }

    void expire() {
      onFailed(
          new ServingError(
              ErrorCode.DEADLINE_EXCEEDED, "model '" + model + "' did not answer in time"));
    }
  }
}
