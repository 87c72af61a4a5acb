// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.opentelemetry.api.trace.Tracer;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.mesh.v1.GetLoadRequest;
import io.rhizome.mesh.v1.GetLoadResponse;
import io.rhizome.mesh.v1.ListEngineModelsRequest;
import io.rhizome.mesh.v1.ListEngineModelsResponse;
import io.rhizome.mesh.v1.PromptCache;
import io.rhizome.mesh.v1.StreamRequest;
import io.rhizome.mesh.v1.StreamResponse;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.prompts.CacheReport;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards requests over {@link MeshChannels}. The caller enforces the deadline, so that a request
 * needs only one timer.
 */
public final class GrpcForwarder implements Forwarder {
  /** Lets a list of 200 models cross a thin link. Clients do not wait this long for it. */
  private static final Duration LIST_TIMEOUT = Duration.ofSeconds(20);

  private static final Logger log = LoggerFactory.getLogger(GrpcForwarder.class);

  /** The timeout of a load probe. A slower peer counts as failing. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

  private static final CallOptions STREAM =
      CallOptions.DEFAULT.withOption(MeshChannels.FORWARDS_REQUEST, true);
  private static final CallOptions UNARY =
      STREAM
          .withOption(MeshChannels.UNSHARED, true)
          .withMaxInboundMessageSize(RequestLimits.withEnvelope(RequestLimits.MAX_OUTPUT_BYTES));
  private static final CallOptions REPEATABLE_STREAM =
      STREAM.withOption(MeshChannels.REPEATABLE, true);
  private static final CallOptions REPEATABLE_UNARY =
      UNARY.withOption(MeshChannels.REPEATABLE, true);

  private final MeshChannels channels;
  private final PeerCalls calls;
  private final InFlightBytes inFlight;

  /** Creates a forwarder that charges responses to {@code inFlight}. */
  public GrpcForwarder(MeshChannels channels, InFlightBytes inFlight) {
    this.channels = channels;
    this.calls = channels.calls(Lane.REQUESTS);
    this.inFlight = inFlight;
  }

  @Override
  public Cancellable forward(
      NodeId to, HopMetadata hop, byte[] message, @Nullable TraceContext trace, Result result) {
    ResponseTracker tracker = new ResponseTracker(inFlight, InferenceCodec.memoryBytes(message));
    CallOptions options = result.isRepeatable() ? REPEATABLE_UNARY : UNARY;
    // Detach from the client's gRPC context: its deadline and cancellation would end the call
    // without the request execution's knowledge.
    Context previous = Context.ROOT.attach();
    try {
      ClientCall<byte[], InputStream> call =
          newCall(
              to, hop, RawMessages.FORWARD_INFER, options.withStreamTracerFactory(tracker), result);
      if (call == null) {
        return () -> {};
      }
      call.start(new Attempt(result, tracker), headers(hop, trace));
      call.request(2);
      call.sendMessage(message);
      call.halfClose();
      return () -> call.cancel("cancelled by the caller", null);
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  /** Returns null, after reporting it to the attempt, if the peer is not a usable member. */
  private <Q, R> @Nullable ClientCall<Q, R> newCall(
      NodeId to,
      HopMetadata hop,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      Failures attempt) {
    Lane lane =
        switch (Priority.ofLevel(hop.priority())) {
          case INTERACTIVE -> Lane.INTERACTIVE;
          case STANDARD -> Lane.REQUESTS;
          case BATCH -> Lane.BULK;
        };
    ClientCall<Q, R> call =
        channels.newAttempt(to, lane, method, options, attempt.path(), attempt::checkRelay);
    if (call == null) {
      attempt.onBroken("left the mesh", false);
    }
    return call;
  }

  private static Metadata headers(HopMetadata hop, @Nullable TraceContext trace) {
    Metadata headers = new Metadata();
    headers.put(HopMetadata.KEY, hop.encode());
    if (trace != null) {
      trace.putInto(headers);
    }
    return headers;
  }

  @Override
  public StreamHandle stream(
      NodeId to,
      HopMetadata hop,
      EngineRequest request,
      @Nullable TraceContext trace,
      StreamResult result) {
    PeerFailures failures = new PeerFailures();
    CallOptions options = result.isRepeatable() ? REPEATABLE_STREAM : STREAM;
    Context previous = Context.ROOT.attach();
    try {
      ClientCall<StreamRequest, StreamResponse> call =
          newCall(
              to,
              hop,
              ForwardServiceGrpc.getStreamMethod(),
              options.withStreamTracerFactory(failures),
              result);
      if (call == null) {
        return StreamHandle.NONE;
      }
      StreamCaller caller = new StreamCaller(call, result, failures);
      caller.start(headers(hop, trace), request);
      return caller;
    } finally {
      Context.ROOT.detach(previous);
    }
  }

  @Override
  public void probeLoad(NodeId peer, String model, String router, LoadAnswer answer) {
    GetLoadRequest.Builder probe = GetLoadRequest.newBuilder().setModel(model).setRouter(router);
    if (!answer.prompt().isEmpty()) {
      probe.setPrompt(PromptMessages.toMessage(answer.prompt()));
    }
    var _ =
        calls
            .call(
                peer,
                ForwardServiceGrpc.getGetLoadMethod(),
                probe.build(),
                PeerCalls.within(PROBE_TIMEOUT))
            .whenComplete((load, error) -> {
              if (error == null) {
                report(load, router, answer);
              } else {
                answer.onNoResponse(
                    error instanceof IOException
                        ? "left the mesh"
                        : String.valueOf(error.getMessage()));
              }
            });
  }

  @Override
  public long silentNanos(NodeId peer) {
    return channels.silentNanos(peer);
  }

  @Override
  public PathTable paths() {
    return channels.paths();
  }

  @Override
  public long allowanceNanos(NodeId peer) {
    return channels.linkTo(peer).allow(Duration.ZERO).toNanos();
  }

  @Override
  public CompletableFuture<ListEngineModelsResponse> listEngineModels(
      NodeId peer, ListEngineModelsRequest request) {
    return calls.call(
        peer,
        ForwardServiceGrpc.getListEngineModelsMethod(),
        request,
        PeerCalls.within(LIST_TIMEOUT));
  }

  private static void report(GetLoadResponse load, String router, LoadAnswer answer) {
    answer.onGpus(GpuMessages.fromMessages(load.getGpusList()));
    answer.onEngineNames(load.getEngineNamesList());
    Load reported =
        new Load(
            load.getInFlight(),
            load.getLimit(),
            load.getQueueNanos(),
            load.getServiceNanos(),
            load.getSteadyServiceNanos(),
            load.getModelNanos(),
            load.hasCost() ? RequestCosts.fromMessage(load.getCost()) : null);
    answer.onForecast(load.hasForecast() ? ForecastMessages.fromMessage(load.getForecast()) : null);
    if (load.hasCache()) {
      PromptCache cache = load.getCache();
      answer.onCache(new CacheReport(cache.getCachedBytes(), cache.getTypicalBytes()), reported);
    }
    answer.onLoad(reported, HopReport.Payload.of(router, load.getWord()));
  }

  /** Charges a response to the memory budget while it arrives. */
  private static final class ResponseTracker extends PeerFailures {
    private final InFlightBytes inFlight;
    private final long requestBytes;

    ResponseTracker(InFlightBytes inFlight, long requestBytes) {
      this.requestBytes = requestBytes;
      this.inFlight = inFlight;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      InFlightBytes.Hold hold = inFlight.holdBeside(requestBytes);
      return new Tracer() {
        @Override
        public void inboundWireSize(long bytes) {
          if (!hold.grow(bytes)) {
            throw Status.RESOURCE_EXHAUSTED.withDescription(hold.refusal()).asRuntimeException();
          }
        }

        @Override
        public void streamClosed(Status status) {
          hold.release();
        }
      };
    }
  }

  private static final class Attempt extends ClientCall.Listener<InputStream> {
    private final Result result;
    private final ResponseTracker tracker;
    private @Nullable InputStream response;

    Attempt(Result result, ResponseTracker tracker) {
      this.result = result;
      this.tracker = tracker;
    }

    @Override
    public void onMessage(InputStream message) {
      if (response == null) {
        response = message;
      } else {
        close(message);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      InputStream answer = response;
      if (status.isOk() && answer != null) {
        result.onAnswer(answer, PeerFailures.report(trailers));
        return;
      }
      if (answer != null) {
        close(answer);
      }
      tracker.reportFailure(status, trailers, result);
    }

    private static void close(InputStream unwanted) {
      try {
        unwanted.close();
      } catch (IOException e) {
        log.debug("could not close an unwanted response", e);
      }
    }
  }
}
