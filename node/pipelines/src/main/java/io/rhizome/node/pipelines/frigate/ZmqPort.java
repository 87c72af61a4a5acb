// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.text.ConfigException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.zeromq.SocketType;
import org.zeromq.ZContext;
import org.zeromq.ZMQ;
import org.zeromq.ZMQException;

/** A TCP port that answers ZeroMQ's REQ sockets, several at a time. One thread owns the socket. */
final class ZmqPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ZmqPort.class);

  /** Further requests wait unread. Each of Frigate's detectors has one under way. */
  private static final int MAX_RUNNING = 16;

  /** A socket cannot be woken by another thread, so it is read with these time-outs. */
  private static final int BUSY_WAIT_MILLIS = 2;

  private static final int IDLE_WAIT_MILLIS = 100;

  /** The router puts the sender's id before a request, and the sender an empty part. */
  private static final int ENVELOPE_PARTS = 2;

  private final String endpoint;
  private final Function<List<byte[]>, CompletableFuture<List<byte[]>>> handler;
  private final WorkerThread thread;
  private final Queue<List<byte[]>> answers = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;
  private Listener listener;
  private int running;

  private record Listener(ZContext context, ZMQ.Socket socket, ReceiveBudget budget) {}

  /** Binds the port. The handler must not throw, and its results must complete without failure. */
  ZmqPort(
      String bind,
      int port,
      Function<List<byte[]>, CompletableFuture<List<byte[]>>> handler,
      NodeRuntime runtime) {
    thread = runtime.worker("frigate", this::serve);
    this.endpoint = (bind.contains(":") ? "tcp://[%s]:%d" : "tcp://%s:%d").formatted(bind, port);
    this.handler = handler;
    listener = listen(endpoint);
  }

  private static Listener listen(String endpoint) {
    ZContext context = new ZContext();
    try {
      ZMQ.Socket socket = context.createSocket(SocketType.ROUTER);
      ReceiveBudget budget = new ReceiveBudget();
      socket.setMsgAllocator(budget);
      socket.setMaxMsgSize(ReceiveBudget.MAX_PART_BYTES);
      socket.setHWM(MAX_RUNNING);
      socket.setIPv6(endpoint.contains("["));
      socket.setTCPKeepAlive(1);
      socket.bind(endpoint);
      return new Listener(context, socket, budget);
    } catch (ZMQException | IllegalArgumentException e) {
      context.close();
      throw new ConfigException(
          "cannot listen on %s (%s); change 'frigate.port' or 'frigate.bind'"
              .formatted(endpoint, e));
    }
  }

  void start() {
    thread.start();
  }

  private void serve() throws InterruptedException {
    while (!closed) {
      sendAnswers();
      if (listener.budget().isExceeded()) {
        log.warn(
            "clients of {} left too much unfinished or waiting; closing all its connections",
            endpoint);
        listener.context().close();
        listener = listen(endpoint);
      } else if (running < MAX_RUNNING) {
        receive();
      } else {
        Thread.sleep(BUSY_WAIT_MILLIS);
      }
    }
  }

  private void receive() {
    ZMQ.Socket socket = listener.socket();
    socket.setReceiveTimeOut(running > 0 ? BUSY_WAIT_MILLIS : IDLE_WAIT_MILLIS);
    byte[] sender = socket.recv();
    if (sender == null) {
      return;
    }
    List<byte[]> parts = new ArrayList<>(List.of(sender));
    while (socket.hasReceiveMore() && !listener.budget().isExceeded()) {
      byte[] part = socket.recv();
      listener.budget().onRead(part);
      parts.add(part);
    }
    if (listener.budget().isExceeded()
        || parts.size() <= ENVELOPE_PARTS
        || parts.get(1).length > 0) {
      return;
    }
    running++;
    List<byte[]> envelope = List.copyOf(parts.subList(0, ENVELOPE_PARTS));
    var _ =
        handler
            .apply(parts.subList(ENVELOPE_PARTS, parts.size()))
            .thenAccept(
                answer -> answers.add(Stream.concat(envelope.stream(), answer.stream()).toList()));
  }

  /** A router drops the answer to a client that has left or does not read. */
  private void sendAnswers() {
    for (List<byte[]> parts = answers.poll(); parts != null; parts = answers.poll()) {
      running--;
      for (int i = 0; i < parts.size(); i++) {
        listener.socket().send(parts.get(i), i < parts.size() - 1 ? ZMQ.SNDMORE : 0);
      }
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    // JeroMQ throws if its thread is interrupted.
    thread.awaitEnd();
    listener.context().close();
  }
}
