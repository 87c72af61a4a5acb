// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.Unpooled;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.LinkProbeRequest;
import io.rhizome.mesh.v1.LinkProbeResponse;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.node.mesh.transport.PeerCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class CallTimeoutsTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final List<Runnable> checks = new ArrayList<>();
  private final CallTimeouts.Scheduler everySecond =
      (task, delayNanos) -> {
        checks.add(task);
        return new CompletableFuture<>();
      };
  private long nowNanos;
  private LinkProfile link = new LinkProfile(false, false, SECOND);
  private final CallTimeouts timeouts =
      new CallTimeouts(() -> link, PathWatch.NONE, everySecond, () -> nowNanos);
  private final String name = InProcessServerBuilder.generateName();
  private final Server server =
      InProcessServerBuilder.forName(name)
          .directExecutor()
          .addService(
              new LinkProbeServiceGrpc.LinkProbeServiceImplBase() {
                @Override
                public void probe(LinkProbeRequest any, StreamObserver<LinkProbeResponse> never) {}
              })
          .build()
          .start();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();

  CallTimeoutsTest() throws IOException {}

  @AfterEach
  void close() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  /** Starts a call that gets no answer, and returns the seconds until it fails. */
  private long secondsUntilFailure(Runnable eachSecond) throws Exception {
    Channel watched = ClientInterceptors.intercept(channel, timeouts);
    CompletableFuture<Status.Code> ended =
        new PeerCalls(peer -> watched)
            .call(
                NodeId.of(new byte[NodeId.BYTES]),
                LinkProbeServiceGrpc.getProbeMethod(),
                LinkProbeRequest.getDefaultInstance(),
                PeerCalls.within(Duration.ofSeconds(2)))
            .handle((answer, error) -> Status.fromThrowable(error).getCode());
    assertThat(timeouts.use()).isEqualTo(Liveness.Use.CALL);
    while (!checks.isEmpty()) {
      nowNanos += SECOND;
      eachSecond.run();
      checks.remove(0).run();
    }
    assertThat(ended.get(1, TimeUnit.MINUTES)).isEqualTo(Status.Code.DEADLINE_EXCEEDED);
    assertThat(timeouts.use()).isEqualTo(Liveness.Use.IDLE);
    return nowNanos / SECOND;
  }

  private void receiveHeartbeat() {
    timeouts.onRead(Unpooled.buffer().writeByte(23).writeShort(0x0303).writeShort(1).writeByte(0));
  }

  private void receiveData() {
    timeouts.onRead(Unpooled.buffer().writeZero(8_000));
  }

  @Test
  void addsTheAllowanceOfTheLinkAndIgnoresHeartbeats() throws Exception {
    assertThat(secondsUntilFailure(this::receiveHeartbeat)).isEqualTo(2 + 8);
  }

  @Test
  void waitsWhileDataArrivesButNotForever() throws Exception {
    assertThat(secondsUntilFailure(this::receiveData)).isEqualTo(600);
  }

  @Test
  void waitsWhileThePeerAcknowledgesAnUpload() throws Exception {
    timeouts.onWrite(100_000);

    assertThat(secondsUntilFailure(this::receiveHeartbeat)).isEqualTo(49 + 2 + 8);
  }

  @Test
  void keepsTheTimeOfALanWhateverElseIsTransferred() throws Exception {
    link = LinkProfile.UNKNOWN;

    assertThat(secondsUntilFailure(this::receiveData)).isEqualTo(2);
  }
}
