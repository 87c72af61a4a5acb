// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the caller and handler of a stream together. */
class PeerStreamTest {
  private static final EngineRequest REQUEST =
      new EngineRequest(
          "POST", "/v1/chat/completions", Map.of("accept", "text/event-stream"), new byte[] {1, 2});
  private static final HopReport REPORT = new HopReport(Outcome.OVERLOADED, 3, 4, 5, 6, 7, 8);

  private final Result result = new Result();
  private final List<EngineRequest> requests = new ArrayList<>();
  private final List<Integer> asked = new ArrayList<>();
  private @Nullable ResponseListener reply;
  private boolean cancelled;
  private @Nullable Server server;
  private @Nullable ManagedChannel channel;

  /** Records the callbacks in order. */
  private static final class Result implements Forwarder.StreamResult {
    final List<String> events = new ArrayList<>();
    final List<ServingError> errors = new ArrayList<>();
    final List<@Nullable HopReport> reports = new ArrayList<>();

    @Override
    public void onHead(int status, Map<String, String> headers) {
      events.add(status + " " + headers);
    }

    @Override
    public void onChunk(byte[] bytes) {
      events.add(new String(bytes, StandardCharsets.UTF_8));
    }

    @Override
    public void onCompleted(@Nullable HopReport report) {
      events.add("completed");
      reports.add(report);
    }

    @Override
    public void onFailure(ServingError error, @Nullable HopReport report) {
      errors.add(error);
      reports.add(report);
    }

    @Override
    public void onBroken(String why, boolean sent) {
      events.add("broken " + sent);
    }
  }

  private StreamCaller call(ServerServiceDefinition service) throws Exception {
    server =
        InProcessServerBuilder.forName("peer").directExecutor().addService(service).build().start();
    channel = InProcessChannelBuilder.forName("peer").directExecutor().build();
    PeerFailures failures = new PeerFailures();
    StreamCaller caller =
        new StreamCaller(
            channel.newCall(
                ForwardServiceGrpc.getStreamMethod(),
                CallOptions.DEFAULT.withStreamTracerFactory(failures)),
            result,
            failures);
    caller.start(new Metadata(), REQUEST);
    return caller;
  }

  private StreamCaller call() throws Exception {
    StreamHandler handler =
        new StreamHandler((request, prompt, headers, call) -> {
          requests.add(request);
          reply = new GrpcStreamResponse(call, this::trailers);
          return new StreamHandle() {
            @Override
            public void request(int chunks) {
              asked.add(chunks);
            }

            @Override
            public void cancel() {
              cancelled = true;
            }
          };
        });
    return call(
        ServerServiceDefinition.builder(ForwardServiceGrpc.SERVICE_NAME)
            .addMethod(ForwardServiceGrpc.getStreamMethod(), handler)
            .build());
  }

  private Metadata trailers(@Nullable ServingError error) {
    Metadata trailers = new Metadata();
    trailers.put(HopReport.KEY, REPORT.encode());
    if (error != null) {
      trailers.put(Reasons.KEY, error.reasonHeader());
    }
    return trailers;
  }

  private ResponseListener reply() {
    if (reply == null) {
      throw new AssertionError("no request came");
    }
    return reply;
  }

  private void sends(int chunks) {
    for (int i = 0; i < chunks; i++) {
      reply().onChunk("x".getBytes(StandardCharsets.UTF_8));
    }
  }

  @AfterEach
  void close() {
    if (server != null && channel != null) {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  @Test
  void forwardsTheRequestAndStreamsTheResponseBack() throws Exception {
    StreamCaller caller = call();
    caller.request(2);
    assertThat(requests.get(0).method()).isEqualTo("POST");
    assertThat(requests.get(0).path()).isEqualTo("/v1/chat/completions");
    assertThat(requests.get(0).headers()).containsEntry("accept", "text/event-stream");
    assertThat(requests.get(0).body()).containsExactly(1, 2);

    reply().onHead(200, Map.of("content-type", "text/event-stream"));
    sends(2);
    reply().onCompleted();

    assertThat(result.events)
        .containsExactly("200 {content-type=text/event-stream}", "x", "x", "completed");
    assertThat(result.reports).containsExactly(REPORT);
  }

  @Test
  void grantsFlowControlCreditBeforeThePeerRunsOut() throws Exception {
    StreamCaller caller = call();
    caller.request(8);
    reply().onHead(200, Map.of());
    for (int i = 0; i < 8; i++) {
      sends(1);
      caller.request(1);
    }

    assertThat(asked).containsExactly(8, 4, 4);
  }

  @Test
  void grantsAllPendingCreditOnceThePeerRunsOut() throws Exception {
    StreamCaller caller = call();
    caller.request(8);
    reply().onHead(200, Map.of());
    caller.request(3);
    assertThat(asked).containsExactly(8);

    sends(8);

    assertThat(asked).containsExactly(8, 3);
  }

  @Test
  void cancelsACallThatExceedsItsFlowControlCredit() throws Exception {
    call().request(1);
    reply().onHead(200, Map.of());

    sends(2);

    assertThat(result.events).containsExactly("200 {}", "x", "broken true");
    assertThat(cancelled).isTrue();
  }

  @Test
  void propagatesCancellationToThePeer() throws Exception {
    StreamCaller caller = call();

    caller.cancel();
    caller.request(1);

    assertThat(cancelled).isTrue();
  }

  @Test
  void passesOnAPeersErrorAndReport() throws Exception {
    call();

    reply().onFailed(new ServingError(ErrorCode.OVERLOADED, "full"));

    assertThat(result.errors).containsExactly(new ServingError(ErrorCode.OVERLOADED, "full", 8));
    assertThat(result.reports).containsExactly(REPORT);
  }

  @Test
  void reportsThatARequestMayHaveRunAfterALostConnection() throws Exception {
    call();

    if (server != null) {
      server.shutdownNow();
    }

    assertThat(result.events).containsExactly("broken true");
  }

  @Test
  void takesAPeersReasonsFromItsTrailerAndNotFromItsWords() throws Exception {
    call();

    reply()
        .onFailed(
            new ServingError(ErrorCode.UNAVAILABLE, "the engine aborted its answer")
                .because(Set.of(Reason.ENGINE_SILENT)));

    assertThat(result.errors.get(0).reasons()).containsExactly(Reason.ENGINE_SILENT);
  }
}
