// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.mesh.v1.GetLoadRequest;
import io.rhizome.mesh.v1.GetLoadResponse;
import io.rhizome.mesh.v1.ListEngineModelsRequest;
import io.rhizome.mesh.v1.ListEngineModelsResponse;
import io.rhizome.mesh.v1.StreamRequest;
import io.rhizome.mesh.v1.StreamResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.mesh.transport.PeerIdentity;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RawUnary;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.GrpcResponse;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.CacheReport;
import io.rhizome.scheduler.prompts.Prompt;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Receives requests that peers forward. Validates each against its hop metadata and passes it to
 * {@link Serving}, like a client's request.
 */
public final class ForwardService {
  /** Caps the time budget that a peer can give a unary request. */
  private static final long MAX_BUDGET_NANOS = TimeUnit.HOURS.toNanos(1);

  private final NodeId self;
  private final Serving serving;
  private final EventLoops loops;

  public ForwardService(NodeId self, Serving serving, EventLoops loops) {
    this.self = self;
    this.serving = serving;
    this.loops = loops;
  }

  /**
   * Returns the service, whose requests count as in flight.
   *
   * @param requestBytes the size limit of a request as its client sent it
   */
  public PeerService asPeerService(int requestBytes) {
    int maxBytes = RequestLimits.withEnvelope(requestBytes);
    return new PeerService(
        definition(),
        BlockingCalls.NONE,
        Map.of(
            RawMessages.FORWARD_INFER.getFullMethodName(),
            maxBytes,
            ForwardServiceGrpc.getStreamMethod().getFullMethodName(),
            maxBytes));
  }

  private ServerServiceDefinition definition() {
    ServiceDescriptor descriptor =
        ServiceDescriptor.newBuilder(ForwardServiceGrpc.SERVICE_NAME)
            .addMethod(RawMessages.FORWARD_INFER)
            .addMethod(ForwardServiceGrpc.getStreamMethod())
            .addMethod(ForwardServiceGrpc.getGetLoadMethod())
            .addMethod(ForwardServiceGrpc.getListEngineModelsMethod())
            .build();
    return ServerServiceDefinition.builder(descriptor)
        .addMethod(RawMessages.FORWARD_INFER, new RawUnary(this::serve))
        .addMethod(ForwardServiceGrpc.getStreamMethod(), new StreamHandler(this::stream))
        .addMethod(ForwardServiceGrpc.getGetLoadMethod(), ServerCalls.asyncUnaryCall(this::getLoad))
        .addMethod(
            ForwardServiceGrpc.getListEngineModelsMethod(),
            ServerCalls.asyncUnaryCall(this::listEngineModels))
        .build();
  }

  private void listEngineModels(
      ListEngineModelsRequest request, StreamObserver<ListEngineModelsResponse> observer) {
    observer.onNext(serving.engineDetails().answer(request));
    observer.onCompleted();
  }

  private void getLoad(GetLoadRequest request, StreamObserver<GetLoadResponse> observer) {
    Load load = serving.load(request.getModel());
    GetLoadResponse.Builder answer =
        GetLoadResponse.newBuilder()
            .addAllEngineNames(serving.engineNames().local(request.getModel()))
            .setInFlight(load.inFlight())
            .setLimit(load.limit())
            .setQueueNanos(load.queueNanos())
            .setServiceNanos(load.serviceNanos())
            .setSteadyServiceNanos(load.steadyServiceNanos())
            .setModelNanos(load.modelNanos());
    Optional.ofNullable(RequestCosts.toMessage(load.cost())).ifPresent(answer::setCost);
    HopReport.Payload payload = serving.routerPayload(request.getRouter(), request.getModel());
    if (payload != null) {
      answer.setWord(payload.bytes());
    }
    if (request.hasPrompt()) {
      CacheReport cache =
          serving.cached(request.getModel(), PromptMessages.fromMessage(request.getPrompt()));
      answer
          .getCacheBuilder()
          .setCachedBytes(cache.cachedBytes())
          .setTypicalBytes(cache.typicalBytes());
    }
    serving
        .forecast(request.getModel())
        .map(ForecastMessages::toMessage)
        .ifPresent(answer::setForecast);
    if (request.getModel().isEmpty()) {
      answer.addAllGpus(GpuMessages.toMessages(serving.nodeLoad().gpus()));
    }
    observer.onNext(answer.build());
    observer.onCompleted();
  }

  private Runnable serve(byte[] message, Metadata headers, ServerCall<byte[], InputStream> call) {
    long arrived = loops.runtime().nanos();
    HopMetadata hop;
    try {
      hop = check(headers, PeerIdentity.of(call));
      RequestHead head = RequestHead.scan(message);
      if (!head.modelName().equals(hop.model()) || head.version() != hop.version()) {
        throw new MalformedException(
            "the request asks for another model than " + HopMetadata.NAME + " says");
      }
    } catch (MalformedException e) {
      refuse(call, e, arrived);
      return () -> {};
    }
    long budget = Math.min(TimeUnit.MICROSECONDS.toNanos(hop.budgetMicros()), MAX_BUDGET_NANOS);
    Request request = request(hop, message.length);
    InboundRequest inbound =
        new InboundRequest(
            new InboundRequest.ForModel(message),
            request,
            arrived + budget,
            loops.timers(),
            serving.caller(headers));
    GrpcResponse listener =
        new GrpcResponse(
            call,
            (error, timing) ->
                trailers(serving.report(request, error, arrived).withTiming(timing), error));
    Cancellable running =
        hop.priority() == HopMetadata.UNCOUNTED
            ? serving.serveUncounted(inbound, listener)
            : serving.serve(inbound, listener);
    return running::cancel;
  }

  private StreamHandle stream(
      EngineRequest message,
      Prompt prompt,
      Metadata headers,
      ServerCall<StreamRequest, StreamResponse> call) {
    long arrived = loops.runtime().nanos();
    HopMetadata hop;
    try {
      hop = check(headers, PeerIdentity.of(call));
    } catch (MalformedException e) {
      refuse(call, e, arrived);
      return StreamHandle.NONE;
    }
    // For a stream without a deadline, the caller sends the maximum budget.
    long budget = TimeUnit.MICROSECONDS.toNanos(hop.budgetMicros());
    long deadline = budget > Long.MAX_VALUE / 2 ? Long.MAX_VALUE : arrived + budget;
    Request request = request(hop, message.body().length);
    return serving.serve(
        new InboundRequest(
            new InboundRequest.ForEngine(message, prompt, null),
            request,
            deadline,
            loops.timers(),
            serving.caller(headers)),
        new GrpcStreamResponse(
            call, error -> trailers(serving.report(request, error, arrived), error)));
  }

  private void refuse(ServerCall<?, ?> call, MalformedException why, long arrivedNanos) {
    call.close(
        Status.INVALID_ARGUMENT.withDescription(why.getMessage()),
        trailers(serving.reportMalformed(arrivedNanos), null));
  }

  private Request request(HopMetadata hop, int bytes) {
    return new Request(
        hop.model(),
        hop.version(),
        bytes,
        new Request.Path(
            hop.visited(),
            hop.hopLimit(),
            Objects.equals(self, hop.target()) ? null : hop.target()),
        Priority.ofLevel(hop.priority()),
        new Request.Client(hop.tenant(), hop.origin(), ""),
        true,
        hop.alias());
  }

  private HopMetadata check(Metadata headers, NodeId sender) throws MalformedException {
    byte[] value = headers.get(HopMetadata.KEY);
    if (value == null) {
      throw new MalformedException("a forwarded request needs " + HopMetadata.NAME);
    }
    HopMetadata hop = HopMetadata.decode(value);
    List<NodeId> visited = hop.visited();
    if (!visited.get(visited.size() - 1).equals(sender)) {
      throw new MalformedException(HopMetadata.NAME + ": the sender is not the last visited node");
    }
    if (visited.contains(self)) {
      throw new MalformedException(HopMetadata.NAME + ": the request already visited this node");
    }
    return hop;
  }

  private static Metadata trailers(HopReport report, @Nullable ServingError error) {
    Metadata trailers = new Metadata();
    trailers.put(HopReport.KEY, report.encode());
    if (error != null) {
      trailers.put(Reasons.KEY, error.reasonHeader());
    }
    return trailers;
  }
}
