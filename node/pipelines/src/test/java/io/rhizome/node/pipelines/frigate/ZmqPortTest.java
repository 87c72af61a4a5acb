// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.zeromq.SocketType;
import org.zeromq.ZContext;
import org.zeromq.ZMQ;

final class ZmqPortTest {
  private static final int LIMIT_MILLIS = 60_000;

  private final ZContext clients = new ZContext();
  private final CompletableFuture<List<byte[]>> slowAnswer = new CompletableFuture<>();
  private final AtomicInteger mostBytes = new AtomicInteger();
  private int number;
  private ZmqPort port;

  @BeforeEach
  void open() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      number = free.getLocalPort();
    }
    port = new ZmqPort("127.0.0.1", number, this::echo, NodeRuntime.system());
    port.start();
  }

  private CompletableFuture<List<byte[]>> echo(List<byte[]> parts) {
    mostBytes.accumulateAndGet(parts.stream().mapToInt(part -> part.length).sum(), Math::max);
    return new String(parts.get(0), UTF_8).equals("slow")
        ? slowAnswer
        : CompletableFuture.completedFuture(parts);
  }

  @AfterEach
  void close() {
    clients.close();
    port.close();
  }

  @Test
  void answersOneClientWhileAnotherWaits() {
    ZMQ.Socket waiting = connect();
    waiting.send("slow");

    assertAnswers();
    slowAnswer.complete(List.of("done".getBytes(UTF_8)));
    assertThat(waiting.recvStr()).isEqualTo("done");
  }

  @Test
  void disconnectsAClientWhosePartIsTooLarge() {
    sendUntilDisconnected(1, ReceiveBudget.MAX_PART_BYTES + 1);

    assertAnswers();
    assertThat(mostBytes.get()).isLessThan(100);
  }

  @Test
  void disconnectsAClientWhosePartsExceedTheBudget() {
    sendUntilDisconnected(40, 1 << 20);

    assertAnswers();
    assertThat(mostBytes.get()).isLessThan(100);
  }

  @Test
  void namesTheSettingIfThePortIsTaken() {
    assertThatThrownBy(() -> new ZmqPort("127.0.0.1", number, this::echo, NodeRuntime.system()))
        .hasMessageContaining("frigate.port");
  }

  private void sendUntilDisconnected(int parts, int bytesEach) {
    ZMQ.Socket client = connect();
    client.monitor("inproc://events", ZMQ.EVENT_DISCONNECTED);
    ZMQ.Socket events = clients.createSocket(SocketType.PAIR);
    events.setReceiveTimeOut(LIMIT_MILLIS);
    events.connect("inproc://events");
    byte[] part = new byte[bytesEach];
    for (int i = 1; i <= parts; i++) {
      client.send(part, i < parts ? ZMQ.SNDMORE : 0);
    }
    assertThat(events.recv()).isNotNull();
    client.monitor(null, 0);
  }

  /** Asks as Frigate does: with a new socket after each time-out. */
  private void assertAnswers() {
    String answer = null;
    for (int attempt = 0; attempt < 60 && answer == null; attempt++) {
      ZMQ.Socket client = connect();
      client.setReceiveTimeOut(LIMIT_MILLIS / 60);
      client.send("hello");
      answer = client.recvStr();
    }
    assertThat(answer).isEqualTo("hello");
  }

  private ZMQ.Socket connect() {
    ZMQ.Socket client = clients.createSocket(SocketType.REQ);
    client.setReceiveTimeOut(LIMIT_MILLIS);
    client.connect("tcp://127.0.0.1:" + number);
    return client;
  }
}
