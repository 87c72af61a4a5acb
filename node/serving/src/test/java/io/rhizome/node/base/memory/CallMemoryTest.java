// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RawUnary;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.response.GrpcResponse;
import io.rhizome.node.serving.response.Response;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CallMemoryTest {
  private static final int MAX_BYTES = 500_000;
  private static final int MAX_RESETS = 100;
  private static final int WINDOW_BYTES = 1 << 16;

  /**
   * Has room for six messages at once, so that a valid one is not refused because of the others.
   */
  private static final int BUDGET_BYTES = 8 * MAX_BYTES;

  /** The clock is frozen, so that no client counts as stalled. */
  private final InFlightBytes memory = new InFlightBytes(BUDGET_BYTES, () -> 0);

  private final PooledByteBufAllocator buffers = new PooledByteBufAllocator(true);

  /** The server's time-out task, which the test runs. */
  private volatile @Nullable Runnable late;

  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void startAServerThatEchoes() throws Exception {
    Timers timers =
        (task, delayNanos) -> {
          late = task;
          return () -> late = null;
        };
    RawUnary echo =
        new RawUnary((message, headers, call) -> {
          new GrpcResponse(call, (error, timing) -> new Metadata())
              .onResponse(Response.of(message, RequestTiming.ZERO));
          return () -> {};
        });
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .withChildOption(ChannelOption.ALLOCATOR, buffers)
            .flowControlWindow(WINDOW_BYTES)
            .maxRstFramesPerWindow(MAX_RESETS, 60)
            .addService(
                ServerInterceptors.intercept(
                    ServerServiceDefinition.builder(RawMessages.MODEL_INFER.getServiceName())
                        .addMethod(RawMessages.MODEL_INFER, echo)
                        .build(),
                    new CallLimits(() -> timers, method -> 1)));
    new CallMemory(memory, method -> MAX_BYTES).countCallsOf(builder);
    server = builder.build().start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
  }

  @AfterEach
  void stop() throws Exception {
    channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
  }

  private CompletableFuture<Status> begin(
      int bytes, @Nullable String compressor, Consumer<ClientCall<byte[], InputStream>> then) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    CallOptions options =
        compressor == null ? CallOptions.DEFAULT : CallOptions.DEFAULT.withCompression(compressor);
    ClientCall<byte[], InputStream> call = channel.newCall(RawMessages.MODEL_INFER, options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(2);
    call.setMessageCompression(compressor != null);
    call.sendMessage(new byte[bytes]);
    then.accept(call);
    return end;
  }

  private static Status get(CompletableFuture<Status> end) throws Exception {
    return end.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  @Test
  void countsARequestFromItsFirstBytesToTheEndOfItsCall() throws Exception {
    CompletableFuture<Status> end = begin(300_000, null, call -> {});
    await().until(() -> memory.held() == 300_000);

    await().until(() -> late != null);
    Objects.requireNonNull(late).run();

    assertThat(get(end).getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    await().until(() -> memory.held() == 0);
    assertThat(get(begin(300_000, null, ClientCall::halfClose)).isOk()).isTrue();
    await().until(() -> memory.held() == 0);
  }

  @Test
  void rejectsPlainAndCompressedMessagesOverBudgetOrSizeLimit() throws Exception {
    InFlightBytes.Hold others = memory.hold();
    assertThat(others.grow(BUDGET_BYTES - 300_000)).isTrue();
    for (String compressor : new String[] {null, "gzip"}) {
      Status full = get(begin(300_000, compressor, ClientCall::halfClose));
      assertThat(full.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(full.getDescription()).contains("requests in flight");
    }
    others.release();

    Status large = get(begin(MAX_BYTES + 1, null, ClientCall::halfClose));

    assertThat(large.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    await().until(() -> memory.held() == 0);
  }

  @Test
  void rejectingManyOversizedCallsDoesNotBreakTheirConnection() throws Exception {
    AtomicReference<ClientCall<byte[], InputStream>> open = new AtomicReference<>();
    CompletableFuture<Status> other = begin(10, null, open::set);

    for (int i = 0; i < MAX_RESETS / 4; i++) {
      Status large = get(begin(8 * MAX_BYTES, null, call -> {}));
      assertThat(large.getCode()).as(large.toString()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }

    Objects.requireNonNull(open.get()).halfClose();
    assertThat(get(other)).isEqualTo(Status.OK);
  }

  @Test
  void rejectedMessagesReleaseTheirMemoryOnASharedConnection() throws Exception {
    // The client cuts its frames by chance, so one round in 25 exceeds the bound.
    List<Long> pinned = new ArrayList<>();
    for (int round = 0; round < 7; round++) {
      pinned.add(pinnedBesideRejectedMessages());
      channel.enterIdle(); // Calls that wait for a new connection interleave their frames.
    }

    assertThat(pinned.stream().sorted().toList().get(3))
        .as("the median of %s", pinned)
        .isLessThan(3 * MAX_BYTES);
  }

  /** Returns the bytes that one open call pins, and checks that they go with it. */
  private long pinnedBesideRejectedMessages() throws Exception {
    AtomicReference<ClientCall<byte[], InputStream>> call = new AtomicReference<>();
    CompletableFuture<Status> open = begin(MAX_BYTES, null, call::set);
    List<CompletableFuture<Status>> large = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      large.add(begin(8 * MAX_BYTES, null, rejected -> {}));
    }
    for (CompletableFuture<Status> end : large) {
      assertThat(get(end).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    }
    await().until(() -> memory.held() == MAX_BYTES);

    long pinned = buffers.pinnedDirectMemory();
    assertThat(open).isNotDone();

    Objects.requireNonNull(call.get()).cancel("measured", null);
    await().until(() -> memory.held() == 0 && buffers.pinnedDirectMemory() < MAX_BYTES / 5);
    return pinned;
  }
}
