// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.GetQuoteRequest;
import io.rhizome.mesh.v1.GetQuoteResponse;
import io.rhizome.mesh.v1.JobQuoteServiceGrpc;
import io.rhizome.node.jobs.site.Market.Sample;
import io.rhizome.node.models.placement.JobCopies;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Tells the site of a job what this node could do for it. Does not block. */
final class QuoteService extends JobQuoteServiceGrpc.JobQuoteServiceImplBase {
  private static final double NANOS_PER_SECOND = 1e9;

  private final Serving serving;
  private final JobCopies copies;
  private final RunSamples samples;
  private final String site;
  private final int workers;
  private final Supplier<String> refusal;

  /**
   * Creates the service.
   *
   * @param workers the requests that this node's executor runs at once
   * @param refusal supplies the reason why this node accepts no part, or an empty one
   */
  QuoteService(
      Serving serving,
      JobCopies copies,
      RunSamples samples,
      String site,
      int workers,
      Supplier<String> refusal) {
    this.serving = serving;
    this.copies = copies;
    this.samples = samples;
    this.site = site;
    this.workers = workers;
    this.refusal = refusal;
  }

  @Override
  public void getQuote(GetQuoteRequest request, StreamObserver<GetQuoteResponse> observer) {
    var _ =
        quote(request)
            .whenComplete((quote, error) -> {
              if (error == null) {
                observer.onNext(quote);
                observer.onCompleted();
              } else {
                observer.onError(
                    Status.UNAVAILABLE.withDescription(error.getMessage()).asException());
              }
            });
  }

  CompletableFuture<GetQuoteResponse> quote(GetQuoteRequest request) {
    VersionKey key = new VersionKey(request.getModel(), request.getVersion());
    Sample sample = samples.of(key.model(), site).orElse(Sample.NONE);
    return copies
        .prospect(key, request.getProfile())
        .thenApply(prospect -> {
          // Only an engine's model is served without files.
          boolean ofEngine =
              prospect.profile().getEngine().isEmpty()
                  && request.getProfile().getEngine().isEmpty();
          return GetQuoteResponse.newBuilder()
              .setRefusal(refusal.get())
              .setObstacle(prospect.obstacle())
              .setProfile(prospect.profile())
              .setWorkers(ofEngine ? serving.load(key.model()).limit() : workers)
              .setMeanRunSeconds(meanRunSeconds(key))
              .setItemRunSeconds(sample.runSeconds())
              .setItemBytes(sample.itemBytes())
              .setResultBytes(sample.resultBytes())
              .build();
        });
  }

  private double meanRunSeconds(VersionKey key) {
    ModelCounters counters =
        serving.counters().models().get(new RequestCounters.ModelKey(key.model(), key.version()));
    if (counters == null || counters.succeeded() == 0) {
      return 0;
    }
    // Each request of a shared model call has counted the whole call's time.
    double requests = (double) counters.succeeded();
    return counters.inferNanos() / requests * (counters.executions() / requests) / NANOS_PER_SECOND;
  }
}
