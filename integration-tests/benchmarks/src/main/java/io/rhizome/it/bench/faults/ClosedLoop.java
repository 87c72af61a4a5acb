// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * Closed-loop clients of one node. Each client keeps one request in flight and never retries. After
 * a rejection it waits for one to two times the retry hint, so that clients do not return together.
 * After a failure it waits for 10 ms.
 *
 * <p>A request that is still pending one second after its deadline counts as failed. Not
 * thread-safe.
 */
public final class ClosedLoop implements AutoCloseable {
  private static final long FAILURE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long STOP_MILLIS = TimerRequest.DEADLINE_MILLIS + 3_000;
  private static final int CLIENTS_PER_CONNECTION = 256;
  private static final int FEWEST_CONNECTIONS = 2;

  private final byte[] request;
  private final String priority;
  private final List<String> nodes;
  private final ErrorCounts errors;
  private final List<Connection> connections;
  private final List<Client> clients = new ArrayList<>();
  private final CountDownLatch stopped;
  private final AtomicLongArray answeredBy;
  private final AtomicLong ended = new AtomicLong();
  private volatile boolean stopping;

  /**
   * Starts the clients.
   *
   * @param port the node's loopback port
   * @param nodes the node names, as they appear in responses
   * @param request the encoded request
   * @param priority the priority class
   */
  public ClosedLoop(
      int port,
      List<String> nodes,
      int clients,
      byte[] request,
      String priority,
      ErrorCounts errors) {
    this.request = request;
    this.priority = priority;
    this.nodes = nodes;
    this.errors = errors;
    this.stopped = new CountDownLatch(clients);
    this.answeredBy = new AtomicLongArray(nodes.size() + 1);
    int wanted = Math.max(FEWEST_CONNECTIONS, clients / CLIENTS_PER_CONNECTION);
    this.connections = Connection.open(port, Math.min(clients, wanted));
    for (int i = 0; i < clients; i++) {
      Client client = new Client(connections.get(i % connections.size()), i);
      this.clients.add(client);
      client.connection.execute(client::next);
    }
    for (Connection connection : connections) {
      List<Client> assigned =
          this.clients.stream().filter(c -> c.connection == connection).toList();
      connection.repeat(() -> assigned.forEach(Client::sweep), SWEEP_NANOS);
    }
  }

  /** Returns the number of responses served by a node. Nodes are numbered from 1. */
  long answeredBy(int node) {
    return answeredBy.get(node);
  }

  /** Returns the number of completed requests. */
  long ended() {
    return ended.get();
  }

  /** Waits for the requests in flight and returns all outcomes. */
  public RequestWindow stop() throws InterruptedException {
    stopping = true;
    if (!stopped.await(STOP_MILLIS, TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException(stopped.getCount() + " clients did not stop");
    }
    return RequestWindow.of(clients.stream().map(client -> client.log).toList());
  }

  @Override
  public void close() {
    stopping = true;
    connections.forEach(Connection::close);
  }

  private final class Client {
    private final Connection connection;
    private final RequestLog log = new RequestLog();
    private final int number;
    private @Nullable PendingRequest current;
    private boolean finished;

    Client(Connection connection, int number) {
      this.connection = connection;
      this.number = number;
    }

    void next() {
      if (stopping) {
        finish();
        return;
      }
      current = PendingRequest.start(connection, request, priority, System.nanoTime(), this::onEnd);
    }

    private void onEnd(PendingRequest call) {
      current = null;
      int server = nodes.indexOf(call.servedBy()) + 1;
      log.add(call.startNanos(), System.nanoTime(), call.outcome(), server);
      ended.incrementAndGet();
      if (call.outcome() == RequestOutcome.ANSWERED) {
        answeredBy.incrementAndGet(server);
        next();
      } else if (call.outcome() == RequestOutcome.REJECTED) {
        connection.schedule(this::next, jitteredNanos(call.hintMillis()));
      } else {
        errors.add(call.error());
        connection.schedule(this::next, FAILURE_PAUSE_NANOS);
      }
    }

    /** Scales the retry hint by 1 to 2, depending on the client number and its request count. */
    private long jitteredNanos(long millis) {
      long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
      double turn = (number + log.count()) * 0.618034;
      return nanos + (long) (nanos * (turn - Math.floor(turn)));
    }

    /** Abandons a late request. Also ends a pause, because a retry hint may outlast a stop. */
    private void sweep() {
      PendingRequest call = current;
      if (call != null) {
        var unused = call.abandonIfLate(System.nanoTime());
      } else if (stopping) {
        finish();
      }
    }

    private void finish() {
      if (!finished) {
        finished = true;
        stopped.countDown();
      }
    }
  }
}
