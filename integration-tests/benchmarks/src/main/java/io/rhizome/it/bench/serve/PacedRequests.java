// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.it.InferResponses;
import io.rhizome.it.Load;
import io.rhizome.it.PublicPortClient;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Sends requests at a steady rate, in an open loop. */
final class PacedRequests {
  private final PublicPortClient node;
  private final Duration deadline;
  private final AtomicInteger answered = new AtomicInteger();
  private final AtomicInteger unexplained = new AtomicInteger();

  PacedRequests(PublicPortClient node, Duration deadline) {
    this.node = node;
    this.deadline = deadline;
  }

  /** Sends {@code count} requests and waits until all have ended. */
  void send(int count, double perSecond, Supplier<ModelInferRequest> requests)
      throws InterruptedException {
    Load load = new Load();
    long start = System.nanoTime();
    for (int i = 0; i < count; i++) {
      Runnable ended = load.beginAt(start + Math.round(i * 1e9 / perSecond));
      GRPCInferenceServiceGrpc.newStub(node.channel())
          .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS)
          .modelInfer(requests.get(), new End(ended));
    }
    load.close();
  }

  /** The number of requests that were answered before their deadline. */
  int answered() {
    return answered.get();
  }

  /** The number of requests that failed without a retry hint. */
  int unexplained() {
    return unexplained.get();
  }

  private final class End implements StreamObserver<ModelInferResponse> {
    private final Runnable ended;

    End(Runnable ended) {
      this.ended = ended;
    }

    @Override
    public void onNext(ModelInferResponse answer) {
      answered.incrementAndGet();
    }

    @Override
    public void onError(Throwable failure) {
      Metadata trailers = Status.trailersFromThrowable(failure);
      boolean explained = trailers != null && trailers.get(InferResponses.RETRY_HINT) != null;
      if (!explained && unexplained.getAndIncrement() == 0) {
        System.out.println("  a failure without a hint: " + failure);
      }
      ended.run();
    }

    @Override
    public void onCompleted() {
      ended.run();
    }
  }
}
