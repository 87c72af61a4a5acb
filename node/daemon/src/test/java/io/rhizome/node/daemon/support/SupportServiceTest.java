// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.rhizome.node.base.log.CrashFile;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.v1.LogPosition;
import io.rhizome.v1.ReadLogRequest;
import io.rhizome.v1.ReadLogResponse;
import io.rhizome.v1.RestartRequest;
import io.rhizome.v1.RunChecksRequest;
import io.rhizome.v1.SupportServiceGrpc;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** All calls run on the test's thread. */
class SupportServiceTest {
  private static final ReadLogRequest FOLLOW = ReadLogRequest.newBuilder().setFollow(true).build();

  private final NodeLog log = new NodeLog(InstantSource.system(), "1", CrashFile.ofProcess(0));
  private final AtomicBoolean paused = new AtomicBoolean();
  private final AtomicInteger restarts = new AtomicInteger();
  private final SupportService service =
      new SupportService(
          new OwnProcess(log, null, null, Optional::empty),
          NodeRuntime.system(),
          Runnable::run,
          new SupportService.Restartable("own", paused::get, restarts::incrementAndGet));
  private final String name = InProcessServerBuilder.generateName();
  private final Server server =
      InProcessServerBuilder.forName(name).directExecutor().addService(service).build().start();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();

  SupportServiceTest() throws IOException {}

  private final class Reader extends ClientCall.Listener<ReadLogResponse> {
    final ClientCall<ReadLogRequest, ReadLogResponse> call =
        channel.newCall(SupportServiceGrpc.getReadLogMethod(), CallOptions.DEFAULT);
    final List<ReadLogResponse> messages = new ArrayList<>();
    Status status = Status.UNKNOWN;

    Reader(ReadLogRequest request, int wanted) {
      call.start(this, new Metadata());
      call.request(wanted);
      call.sendMessage(request);
      call.halfClose();
    }

    @Override
    public void onMessage(ReadLogResponse message) {
      messages.add(message);
    }

    @Override
    public void onClose(Status closed, Metadata trailers) {
      status = closed;
    }

    List<String> lines() {
      return messages.stream().flatMap(message -> message.getLinesList().stream()).toList();
    }
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void sendsTheLastLinesAndEnds() {
    log.add(List.of("a", "b", "c"));

    Reader reader = new Reader(ReadLogRequest.newBuilder().setLines(2).build(), 9);

    assertThat(reader.lines()).containsExactly("b", "c");
    assertThat(reader.status.isOk()).isTrue();
  }

  @Test
  void aFollowerGetsEachLineOnceAcrossCallsAndTheWholeOfANewRun() {
    Reader first = new Reader(FOLLOW, 9);
    log.add(List.of("a"));
    first.call.cancel("lost", null);
    log.add(List.of("b"));
    LogPosition position = first.messages.get(1).getPosition();

    assertThat(first.lines()).containsExactly("a");
    assertThat(new Reader(FOLLOW.toBuilder().setAfter(position).build(), 9).lines())
        .containsExactly("b");
    assertThat(
            new Reader(FOLLOW.toBuilder().setAfter(position.toBuilder().setRun(1)).build(), 9)
                .lines())
        .hasSize(3);
  }

  @Test
  void aSlowFollowerMissesLinesAndIsToldSo() {
    Reader slow = new Reader(FOLLOW, 1);
    for (int i = 0; i < 5_000; i++) {
      log.add(List.of(i + "x".repeat(100)));
    }

    slow.call.request(1_000);

    assertThat(slow.lines()).hasSize(2_001).first().asString().contains("3000 lines are left out");
    assertThat(slow.messages)
        .allMatch(message -> message.getSerializedSize() < 2 * LogStream.MESSAGE_CHARS);
  }

  @Test
  void limitsItsFollowersAndEndsThemAtADrain() {
    List<Reader> readers =
        Stream.generate(() -> new Reader(FOLLOW, 9)).limit(SupportService.MAX_READERS).toList();
    assertThat(new Reader(FOLLOW, 9).status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    readers.get(0).call.cancel("done", null);
    Reader next = new Reader(FOLLOW, 9);

    service.drain();

    assertThat(next.messages).hasSize(1);
    assertThat(List.of(next, readers.get(1), new Reader(FOLLOW, 9)))
        .allMatch(reader -> reader.status.getCode() == Status.Code.UNAVAILABLE);
  }

  @Test
  void namesTheRemedyForWhatItCannotDo() {
    assertThat(new Reader(FOLLOW.toBuilder().setPrevious(true).build(), 9).status.getDescription())
        .contains("leave out 'follow'");
    assertThatThrownBy(() ->
            SupportServiceGrpc.newBlockingStub(channel)
                .runChecks(RunChecksRequest.getDefaultInstance()))
        .hasMessageContaining("run `rhizome doctor` on its machine");
  }

  private void restart(String id) {
    var _ =
        SupportServiceGrpc.newBlockingStub(channel)
            .restart(RestartRequest.newBuilder().setNodeId(id).build());
  }

  @Test
  void restartsOnlyTheNamedNodeAndNoPausedOne() {
    restart("own");
    assertThatThrownBy(() -> restart("other")).hasMessageContaining("'node_id'");
    paused.set(true);
    assertThatThrownBy(() -> restart("own")).hasMessageContaining("node resume");
    assertThat(restarts).hasValue(1);
  }
}
