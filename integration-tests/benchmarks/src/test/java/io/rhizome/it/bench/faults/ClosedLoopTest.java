// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import static org.awaitility.Awaitility.await;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.BenchEventLoops;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "benchmarks run only on Linux")
class ClosedLoopTest {
  private static final int CLIENTS = 3;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  @Test
  void stopsClientsThatWaitForALongRetryHint() throws Exception {
    Server server =
        NettyServerBuilder.forAddress(BenchEventLoops.loopback(0))
            .addService(new RejectingService())
            .build()
            .start();
    try {
      // On a slow machine, the first requests reach their deadline before they are rejected.
      await().atMost(LIMIT).until(() -> rejectionsUntilStopped(server.getPort()) == CLIENTS);
    } finally {
      server.shutdownNow();
    }
  }

  private static long rejectionsUntilStopped(int port) throws InterruptedException {
    byte[] request = TimerRequest.encode("timer", 4);
    try (ClosedLoop load =
        new ClosedLoop(port, List.of("node-1"), CLIENTS, request, "standard", new ErrorCounts())) {
      await().atMost(LIMIT).until(() -> load.ended() >= CLIENTS);
      return load.stop().count(RequestOutcome.REJECTED);
    }
  }

  private static final class RejectingService
      extends GRPCInferenceServiceGrpc.GRPCInferenceServiceImplBase {
    @Override
    public void modelInfer(ModelInferRequest request, StreamObserver<ModelInferResponse> out) {
      Metadata trailers = new Metadata();
      trailers.put(InferResponses.RETRY_HINT, "60000");
      out.onError(Status.RESOURCE_EXHAUSTED.asRuntimeException(trailers));
    }
  }
}
