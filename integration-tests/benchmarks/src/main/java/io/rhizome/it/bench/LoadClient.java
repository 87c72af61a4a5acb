// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.channel.EventLoopGroup;
import io.rhizome.it.Load;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A closed-loop gRPC inference client with a fixed number of calls in flight. Uses plaintext,
 * direct executors and a pre-encoded request. Never parses response tensors and never retries.
 *
 * <p>Not thread-safe.
 */
public final class LoadClient implements AutoCloseable {
  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(30);

  private final EventLoopGroup loops;
  private final List<ManagedChannel> channels = new ArrayList<>();

  /** Creates a client that assigns calls to its connections round-robin. */
  public LoadClient(int port, int connections) {
    loops = BenchEventLoops.epoll("load", connections);
    for (int i = 0; i < connections; i++) {
      channels.add(ClientChannels.to(port, loops));
    }
  }

  /** A counter that is read at the start and at the end of a window. */
  public interface Counter {
    /** Returns the counter's value now. */
    double read() throws IOException;
  }

  /**
   * The measurements of a window.
   *
   * @param latencies the sorted latencies of the calls that ended in the window
   * @param seconds the length of the window
   * @param counted the increase of the counter
   */
  public record Window(Samples latencies, double seconds, double counted) {
    /** Returns the completed calls per second. */
    public double perSecond() {
      return latencies.count() / seconds;
    }
  }

  /** Sends one request and returns the parsed response. */
  public ModelInferResponse call(ModelInferRequest request, Duration deadline) {
    return GRPCInferenceServiceGrpc.newBlockingStub(channels.get(0))
        .withDeadlineAfter(deadline.toNanos(), TimeUnit.NANOSECONDS)
        .modelInfer(request);
  }

  /**
   * Applies load for an unmeasured lead-in and then a measured window.
   *
   * @param request the encoded request
   * @param answerBytes the minimum response size; a shorter response is a failure
   * @throws IOException if any call fails, which invalidates the measurement
   */
  public Window run(
      byte[] request,
      int answerBytes,
      int concurrency,
      Duration leadIn,
      Duration window,
      Counter counter)
      throws IOException, InterruptedException {
    Loop loop = new Loop(request, answerBytes, concurrency);
    loop.start();
    try {
      Thread.sleep(leadIn.toMillis());
      double countedBefore = counter.read();
      long start = System.nanoTime();
      loop.recording = true;
      Thread.sleep(window.toMillis());
      loop.recording = false;
      long end = System.nanoTime();
      double counted = counter.read() - countedBefore;
      return new Window(loop.end(), (end - start) / 1e9, counted);
    } finally {
      loop.load.stop();
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    BenchEventLoops.stop(loops);
  }

  private final class Loop {
    private final byte[] request;
    private final int answerBytes;
    private final List<Slot> slots = new ArrayList<>();
    private final Load load = new Load();
    private volatile boolean recording;
    private volatile @Nullable String failure;

    Loop(byte[] request, int answerBytes, int concurrency) {
      this.request = request;
      this.answerBytes = answerBytes;
      for (int i = 0; i < concurrency; i++) {
        slots.add(new Slot(this, channels.get(i % channels.size())));
      }
    }

    void start() {
      slots.forEach(load::add);
    }

    /** Stops, waits for the calls in flight and returns the latencies. */
    Samples end() throws IOException, InterruptedException {
      load.stop();
      int left = load.awaitEnd(DRAIN_LIMIT);
      String failed = failure;
      if (failed != null) {
        throw new IOException("a call failed: " + failed);
      }
      if (left > 0) {
        throw new IOException(left + " calls did not end within " + DRAIN_LIMIT);
      }
      return Samples.merged(slots.stream().map(slot -> slot.latencies).toList());
    }
  }

  /** Keeps one call in flight. Runs on its channel's event loop, except for the first start. */
  private static final class Slot extends ClientCall.Listener<InputStream> implements Load.Client {
    private final Loop loop;
    private final ManagedChannel channel;
    private final Samples latencies = new Samples();
    private long startNanos;
    private int received;
    private Load.@Nullable Turn turn;

    Slot(Loop loop, ManagedChannel channel) {
      this.loop = loop;
      this.channel = channel;
    }

    @Override
    public void send(Load.Turn given) {
      turn = given;
      received = 0;
      startNanos = System.nanoTime();
      ClientCall<byte[], InputStream> call =
          channel.newCall(RawMessages.MODEL_INFER, CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.request(2);
      call.sendMessage(loop.request);
      call.halfClose();
    }

    @Override
    public void onMessage(InputStream message) {
      try (message) {
        received = message.available();
      } catch (IOException e) {
        loop.failure = e.toString();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (loop.recording) {
        latencies.add(System.nanoTime() - startNanos);
      }
      if (!status.isOk()) {
        loop.failure = status.toString();
      } else if (received < loop.answerBytes) {
        loop.failure = "the response has only " + received + " bytes";
      }
      Load.Turn ended = Objects.requireNonNull(turn);
      if (loop.failure != null) {
        ended.leave();
      } else {
        ended.next();
      }
    }
  }
}
