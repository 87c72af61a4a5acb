// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.channel.EventLoopGroup;
import io.rhizome.it.Load;
import io.rhizome.it.bench.BenchEventLoops;
import io.rhizome.it.bench.ClientChannels;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.scheduler.Failure;
import io.rhizome.simulator.routing.ClientRequest;
import io.rhizome.simulator.routing.Demand;
import io.rhizome.simulator.routing.RequestGenerator;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.Trial;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Replays a simulated workload against real nodes in an open loop. Latency counts from the
 * scheduled send time. Not thread-safe. The calls run on a separate event loop.
 */
final class LiveLoad implements AutoCloseable {
  private static final long SLACK_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final EventLoopGroup loop = BenchEventLoops.epoll("live-client", 1);
  private final List<ManagedChannel> channels = new ArrayList<>();
  private String lastFailure = "";

  private LiveLoad() {}

  /** Connects to nodes on these ports. */
  static LiveLoad connect(List<Integer> ports) {
    LiveLoad load = new LiveLoad();
    try {
      for (int port : ports) {
        load.channels.add(ClientChannels.to(port, load.loop));
      }
      ClientChannels.awaitReady(load.channels);
      return load;
    } catch (RuntimeException e) {
      load.close();
      throw e;
    }
  }

  /**
   * Sends the requests of a trial, waits for them and returns their statistics.
   *
   * @throws IllegalStateException if a request is still pending long after its deadline
   */
  RequestStatistics run(Trial trial, long seed) throws InterruptedException {
    RequestGenerator.Plan plan = trial.plan();
    Demand demand = new Demand(seed, plan, trial.setup().serviceNanos(), 0);
    RequestStatistics statistics = trial.newStatistics();
    Load load = new Load();
    long start = System.nanoTime();
    for (Demand.Item item = demand.next(); item != null; item = demand.next()) {
      ClientRequest call =
          new ClientRequest(
              item.number(),
              item.entry(),
              plan.request(),
              item.atNanos(),
              item.atNanos() + plan.deadlineNanos(),
              item.workNanos());
      byte[] message =
          LiveMesh.request(item.workNanos() / trial.setup().serviceNanos()).toByteArray();
      Runnable ended = load.beginAt(start + item.atNanos());
      loop.execute(() -> send(new Pending(call, start, statistics, ended), message));
    }
    long left = start + trial.warmUpNanos() + trial.countedNanos() - System.nanoTime();
    load.finish(Duration.ofNanos(Math.max(0, left) + plan.deadlineNanos() + SLACK_NANOS));
    return statistics;
  }

  private void send(Pending pending, byte[] message) {
    long left = pending.start + pending.call.deadlineNanos() - System.nanoTime();
    ClientCall<byte[], InputStream> call =
        channels
            .get(pending.call.entry())
            .newCall(
                RawMessages.MODEL_INFER,
                CallOptions.DEFAULT.withDeadlineAfter(left, TimeUnit.NANOSECONDS));
    call.start(pending, new Metadata());
    call.request(2);
    call.sendMessage(message);
    call.halfClose();
  }

  /** Returns the last error message, or an empty string if there was none. */
  String lastFailure() {
    return lastFailure;
  }

  /** A request in flight. */
  private final class Pending extends ClientCall.Listener<InputStream> {
    private final ClientRequest call;
    private final long start;
    private final RequestStatistics statistics;
    private final Runnable ended;

    Pending(ClientRequest call, long start, RequestStatistics statistics, Runnable ended) {
      this.call = call;
      this.start = start;
      this.statistics = statistics;
      this.ended = ended;
    }

    @Override
    public void onMessage(InputStream message) {
      try {
        message.close();
      } catch (IOException e) {
        throw new IllegalStateException("cannot close the response stream", e);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        lastFailure = status.getCode() + ": " + status.getDescription();
      }
      statistics.onEnded(
          System.nanoTime() - start, call, status.isOk() ? null : Failure.Kind.BROKEN);
      ended.run();
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    BenchEventLoops.stop(loop);
  }
}
