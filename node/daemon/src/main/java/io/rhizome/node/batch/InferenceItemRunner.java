// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.api.TokenAccounts;
import io.rhizome.node.api.json.BatchLine;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.engines.EngineRequest;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.jobs.ItemRunner;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.runtime.Timers;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.ModelNames;
import io.rhizome.node.serving.ModelNames.Target;
import io.rhizome.node.serving.Reply;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.serving.StreamReply;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;
import java.util.function.Supplier;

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

  private final BiFunction<InboundRequest, Reply, Cancellable> infer;
  private final BiFunction<InboundStream, StreamReply, EngineCall> stream;
  private final TokenAccounts tokens;
  private final ModelNames names;

  private final Avoided avoided;
  private final Supplier<Timers> timers;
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
   * @param infer serves a request of the Open Inference Protocol
   * @param stream serves a line of an OpenAI batch
   * @param defaultRegion the origin of jobs that name none; may be empty
   * @param timeoutNanos the time-out of an item's first attempt
   * @param maxBytes the size limit of messages between nodes, which also bounds a response
   */
  InferenceItemRunner(
      BiFunction<InboundRequest, Reply, Cancellable> infer,
      BiFunction<InboundStream, StreamReply, EngineCall> stream,
      TokenAccounts tokens,
      ModelNames names,
      Avoided avoided,
      Supplier<Timers> timers,
      String defaultRegion,
      long timeoutNanos,
      int maxBytes) {
    this.infer = infer;
    this.stream = stream;
    this.tokens = tokens;
    this.names = names;

    this.avoided = avoided;
    this.timers = timers;
    this.defaultRegion = defaultRegion;
    this.timeoutNanos = timeoutNanos;
    this.maxBytes = maxBytes;
  }

  @Override
  public CompletableFuture<Outcome> run(Job job, byte[] item, int tries) {
    JobSpec spec = job.spec();
    Optional<Target> target =
        names.resolve(spec.model(), spec.version(), ThreadLocalRandom.current());
    if (target.isEmpty()) {
      return CompletableFuture.completedFuture(
          new Later(
              "policy does not give the name '%s' to version %d"
                  .formatted(spec.model(), spec.version())));
    }
    ModelInferRequest parsed;
    try {
      parsed = RawMessages.inferRequest(item);
    } catch (IOException e) {
      return CompletableFuture.completedFuture(
          new Failed("the item is not a valid inference request: " + e.getMessage()));
    }
    byte[] message = named(parsed, target.get());
    String origin = spec.source().region().isEmpty() ? defaultRegion : spec.source().region();
    Request request =
        target
            .get()
            .entering(message.length)
            .withPriority(Priority.BATCH)
            .withClient(new Request.Client(spec.tenant(), origin, ""));
    request = request.withPath(request.path().withTried(avoided.of(spec, request)));
    long timeout = timeoutNanos << (TIMEOUT_SHIFT * tries);
    if (BatchLine.is(parsed)) {
      try {
        return run(BatchLine.of(parsed), request);
      } catch (MalformedException e) {
        return CompletableFuture.completedFuture(new Failed(String.valueOf(e.getMessage())));
      }
    }
    ItemReply reply = new ItemReply();
    var unused =
        infer.apply(
            new InboundRequest(
                message,
                request,
                System.nanoTime() + timeout,
                timers.get(),
                null,
                names.others(spec.model(), spec.version(), target.get())),
            reply);
    return reply.outcome;
  }

  /** Runs a line of a batch. At an engine, only the stream's idle time-out applies. */
  private CompletableFuture<Outcome> run(BatchLine line, Request request) {
    Optional<ServingError> refusal = tokens.refusal(request.client().tenant());
    if (refusal.isPresent()) {
      return CompletableFuture.completedFuture(ItemOutcomes.of(refusal.get()));
    }
    BatchLineRun run = new BatchLineRun(line, request, maxBytes - FRAME_BYTES, tokens);
    EngineRequest message =
        new EngineRequest(
            "POST", line.path(), Map.of("content-type", "application/json"), line.body());
    run.read(
        stream.apply(new InboundStream(message, request, Long.MAX_VALUE, timers.get(), null), run));
    return run.outcome;
  }

  private static byte[] named(ModelInferRequest item, Target target) {
    return item.toBuilder()
        .setModelName(target.model())
        .setModelVersion(target.version() == 0 ? "" : Long.toString(target.version()))
        .build()
        .toByteArray();
  }

  private final class ItemReply implements Reply {
    final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

    @Override
    public void answer(InputStream response) {
      try (response) {
        byte[] answer = RawMessages.bytes(response);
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
    public void fail(ServingError error) {
      outcome.complete(ItemOutcomes.of(error));
    }
  }
}
