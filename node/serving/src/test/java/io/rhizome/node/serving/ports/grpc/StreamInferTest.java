// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelStreamInferResponse;
import io.rhizome.node.serving.ingress.ResponseParts;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StreamInferTest {
  private final List<ResponseListener> replies = new ArrayList<>();
  private final List<Integer> cancelled = new ArrayList<>();
  private final List<String> told = new ArrayList<>();
  private final List<ResponseParts> parts = new ArrayList<>();
  private Server server;
  private ManagedChannel channel;
  private StreamObserver<ModelInferRequest> requests;

  @BeforeEach
  void open() throws Exception {
    StreamInfer handler =
        new StreamInfer((message, headers, early, reply) -> {
          parts.add(early);
          int number = replies.size();
          replies.add(reply);
          return () -> cancelled.add(number);
        });
    server =
        InProcessServerBuilder.forName("stream-infer")
            .directExecutor()
            .addService(
                ServerServiceDefinition.builder(GRPCInferenceServiceGrpc.SERVICE_NAME)
                    .addMethod(RawMessages.MODEL_STREAM_INFER, handler)
                    .build())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName("stream-infer").directExecutor().build();
    requests =
        GRPCInferenceServiceGrpc.newStub(channel)
            .modelStreamInfer(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ModelStreamInferResponse response) {
                    told.add(response.getInferResponse().getId() + response.getErrorMessage());
                  }

                  @Override
                  public void onError(Throwable error) {
                    told.add(error.toString());
                  }

                  @Override
                  public void onCompleted() {
                    told.add("completed");
                  }
                });
  }

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  private void send(int count) {
    for (int i = 0; i < count; i++) {
      requests.onNext(ModelInferRequest.getDefaultInstance());
    }
  }

  private void answer(int number) {
    byte[] response = ModelInferResponse.newBuilder().setId("r" + number).build().toByteArray();
    replies.get(number).onResponse(Response.of(response, RequestTiming.ZERO));
  }

  @Test
  void sendsPartsWithoutWaitingForEarlierRequests() {
    send(2);
    parts
        .get(1)
        .send(ModelInferResponse.newBuilder().setId("part").build(), () -> told.add("sent"));
    answer(1);
    answer(0);
    assertThat(told).containsExactly("part", "sent", "r0", "r1");
  }

  @Test
  void answersEachRequestInItsTurnAndGoesOnAfterOneThatFails() {
    send(3);
    requests.onCompleted();
    answer(2);
    replies.get(1).onFailed(new ServingError(ErrorCode.INVALID, "bad shape"));
    assertThat(told).isEmpty();

    answer(0);

    assertThat(told).containsExactly("r0", "INVALID_ARGUMENT: bad shape", "r2", "completed");
  }

  @Test
  void servesEightRequestsOfAStreamAtOnce() {
    send(20);
    assertThat(replies).hasSize(8);

    answer(0);

    assertThat(replies).hasSize(9);
  }

  @Test
  void cancelsRunningRequestsWhenTheClientDisconnects() {
    send(2);

    channel.shutdownNow();

    assertThat(cancelled).containsExactly(0, 1);
  }
}
