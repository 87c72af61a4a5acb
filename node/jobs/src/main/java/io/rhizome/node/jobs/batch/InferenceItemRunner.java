// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.ItemRunner;
import io.rhizome.node.jobs.site.ItemRunner.Answered;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.dispatch.tensors.InferMessage;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.IngressBody;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.ingress.StreamBody;
import io.rhizome.node.serving.ingress.TensorBody;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;

/**
 * Runs items as requests of class {@code batch} that enter at this node. Routing, policy and
 * admission apply as to any request. An item is retried later if it is rejected, finds no node or
 * times out.
 */
final class InferenceItemRunner implements ItemRunner {
  /** Each attempt gets four times the time-out of the previous one. */
  private static final int TIMEOUT_SHIFT = 2;

  /** Bytes reserved for the message that wraps a response. */
  private static final int FRAME_BYTES = 1_024;

  private final Ingress ingress;
  private final InFlightBytes memory;

  private final Avoided avoided;

  private final String defaultRegion;
  private final long timeoutNanos;
  private final int maxBytes;

  /** Finds the nodes that a job's objective excludes. */
  interface Avoided {
    /** Returns the holders that the request must not be routed to. */
    SortedSet<NodeId> of(JobSpec spec, Request request);
  }

  /**
   * Creates a runner.
   *
   * @param defaultRegion the origin of jobs that name none; may be empty
   * @param timeoutNanos the time-out of an item's first attempt
   * @param maxBytes the size limit of messages between nodes, which also bounds a response
   */
  InferenceItemRunner(
      Ingress ingress,
      InFlightBytes memory,
      Avoided avoided,
      String defaultRegion,
      long timeoutNanos,
      int maxBytes) {
    this.ingress = ingress;
    this.memory = memory;

    this.avoided = avoided;

    this.defaultRegion = defaultRegion;
    this.timeoutNanos = timeoutNanos;
    this.maxBytes = maxBytes;
  }

  @Override
  public CompletableFuture<Outcome> run(Job job, byte[] item, int tries) {
    JobSpec spec = job.spec();
    Sender sender =
        new Sender.JobItem(
            spec.tenant(),
            spec.source().region().isEmpty() ? defaultRegion : spec.source().region(),
            timeoutNanos << (TIMEOUT_SHIFT * tries),
            request -> avoided.of(spec, request));
    IngressBody.Name name = new IngressBody.Name(spec.model(), spec.version());
    ModelInferRequest parsed;
    try {
      parsed = InferMessage.parse(item).toRaw(maxBytes);
    } catch (MalformedException e) {
      return CompletableFuture.completedFuture(
          new Failed("the item is not a valid inference request: " + e.getMessage()));
    }
    if (BatchLine.is(parsed)) {
      return runLine(sender, name, parsed);
    }
    ItemResponse reply = new ItemResponse();
    var _ = ingress.serve(sender, new TensorItem(name, parsed, maxBytes, memory.hold()), reply);
    return reply.outcome;
  }

  /** Runs a line of a batch. At an engine, only the stream's idle time-out applies. */
  private CompletableFuture<Outcome> runLine(
      Sender sender, IngressBody.Name name, ModelInferRequest item) {
    try {
      BatchLine line = BatchLine.of(item);
      String model = ingress.ownName(name.model());
      BatchLineRun run = new BatchLineRun(line, model, maxBytes - FRAME_BYTES);
      run.read(ingress.serve(sender, new LineItem(name, line), run));
      return run.outcome;
    } catch (MalformedException e) {
      return CompletableFuture.completedFuture(new Failed(String.valueOf(e.getMessage())));
    }
  }

  private record TensorItem(
      Name name, ModelInferRequest request, int maxBytes, InFlightBytes.Hold hold)
      implements TensorBody {
    @Override
    public boolean isLarge() {
      return request.getSerializedSize() > ParserThreads.SMALL_BYTES;
    }

    @Override
    public TensorMessage read(Target target, ModelMetadataResponse model) throws RefusedException {
      // The size limit applied to the item, which has no model name yet.
      return TensorBody.forTarget(request.toBuilder(), target, maxBytes + FRAME_BYTES, hold);
    }

    @Override
    public void release() {
      hold.release();
    }
  }

  private record LineItem(Name name, BatchLine line) implements StreamBody {
    @Override
    public boolean isLarge() {
      return line.body().length > ParserThreads.SMALL_BYTES;
    }

    @Override
    public EngineRequest message() {
      return line.message();
    }
  }

  private final class ItemResponse implements ResponseListener.Unary {
    final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    @Override
    public void onResponse(Response response) {
      try {
        byte[] answer = response.bytes();
        outcome.complete(
            answer.length > maxBytes - FRAME_BYTES
                ? new Failed(
                    "the response has %d bytes; the limit is %d (request.maxBytes less %d)"
                        .formatted(answer.length, maxBytes - FRAME_BYTES, FRAME_BYTES))
                : new Answered(answer));
      } catch (IOException e) {
        outcome.complete(new Later("the response could not be read: " + e.getMessage()));
      }
    }

    @Override
    public void onFailed(ServingError error) {
      outcome.complete(ItemOutcomes.of(error));
    }
  }
}
