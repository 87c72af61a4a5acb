// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Live requests to the plant, sent as a Poisson process whatever the answers do. Not thread-safe.
 */
final class LiveLoad implements AutoCloseable {
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);
  private static final ModelInferRequest REQUEST = TimerRequest.of(Tiers.LIVE_MODEL, Float.BYTES);

  private final Tiers tiers;
  private final PublicPortClient plant;
  private final Random random;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Set<Status.Code> printedFailures = ConcurrentHashMap.newKeySet();

  /**
   * The outcome of one request.
   *
   * @param sentNanos the time from the start of its phase
   * @param site the site that answered; empty if the request failed
   */
  record Reply(long sentNanos, long latencyNanos, String site) {}

  /** The requests that were sent at one rate. Its methods wait for their answers. */
  record Phase(List<CompletableFuture<Reply>> sent) {
    Stream<Reply> replies() {
      return sent.stream().map(CompletableFuture::join);
    }

    long at(String site) {
      return replies().filter(reply -> reply.site().equals(site)).count();
    }

    long inClouds() {
      return at(Tiers.CLOUD_EU) + at(Tiers.CLOUD_US);
    }

    long failed() {
      return at("");
    }

    double localShare() {
      return (double) at(Tiers.PLANT) / sent.size();
    }

    double p99Millis() {
      Samples latencies = new Samples();
      replies().forEach(reply -> latencies.add(reply.latencyNanos()));
      return Samples.merged(List.of(latencies)).quantile(0.99) / 1e6;
    }
  }

  LiveLoad(Tiers tiers, long seed) throws IOException, InterruptedException {
    this.tiers = tiers;
    this.plant = tiers.node(Tiers.PLANT).client();
    this.random = new Random(seed);
    // The first request opens the connection, and the others would arrive together behind it.
    var _ = sendAtOnce(1).failed();
  }

  /** Sends requests all at once. */
  Phase sendAtOnce(int requests) {
    return new Phase(
        Stream.generate(() -> CompletableFuture.supplyAsync(() -> request(0), threads))
            .limit(requests)
            .toList());
  }

  /** Sends requests at a multiple of the plant's capacity. Returns once the last one is sent. */
  Phase send(double load, Duration length) throws InterruptedException {
    List<CompletableFuture<Reply>> sent = new ArrayList<>();
    long began = System.nanoTime();
    for (long due = 0; due < length.toNanos(); due += gapNanos(load)) {
      TimeUnit.NANOSECONDS.sleep(began + due - System.nanoTime());
      long sentNanos = due;
      sent.add(CompletableFuture.supplyAsync(() -> request(sentNanos), threads));
    }
    return new Phase(sent);
  }

  private long gapNanos(double load) {
    return Math.round(random.nextExponential() * 1e9 / (load * Tiers.CAPACITY));
  }

  private Reply request(long sentNanos) {
    long began = System.nanoTime();
    String site = "";
    try {
      site = tiers.siteOf(plant.infer(REQUEST, REQUEST_LIMIT));
    } catch (StatusRuntimeException e) {
      if (printedFailures.add(e.getStatus().getCode())) {
        System.out.println("  a request failed: " + e.getStatus());
      }
    }
    return new Reply(sentNanos, System.nanoTime() - began, site);
  }

  /** Lets the requests in flight end, because a {@link Phase} may be read afterwards. */
  @Override
  public void close() {
    threads.shutdown();
  }
}
