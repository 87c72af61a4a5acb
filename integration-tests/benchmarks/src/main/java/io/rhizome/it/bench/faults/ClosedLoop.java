// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
  private static final Duration STOP_LIMIT =
      Duration.ofMillis(TimerRequest.DEADLINE_MILLIS + 3_000);
  private static final int CLIENTS_PER_CONNECTION = 256;
  private static final int FEWEST_CONNECTIONS = 2;

  private final byte[] request;
  private final String priority;
  private final List<String> nodes;
  private final ErrorCounts errors;
  private final List<Connection> connections;
  private final List<Client> clients = new ArrayList<>();
  private final Load load = new Load();
  private final AtomicLongArray answeredBy;
  private final AtomicLong ended = new AtomicLong();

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
    this.answeredBy = new AtomicLongArray(nodes.size() + 1);
    int wanted = Math.max(FEWEST_CONNECTIONS, clients / CLIENTS_PER_CONNECTION);
    this.connections = Connection.open(port, Math.min(clients, wanted));
    for (int i = 0; i < clients; i++) {
      Client client = new Client(connections.get(i % connections.size()), i);
      this.clients.add(client);
      client.connection.execute(() -> load.add(client));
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
    load.finish(STOP_LIMIT);
    return RequestWindow.of(clients.stream().map(client -> client.log).toList());
  }

  @Override
  public void close() {
    load.stop();
    connections.forEach(Connection::close);
  }

  private final class Client implements Load.Client {
    private final Connection connection;
    private final RequestLog log = new RequestLog();
    private final int number;
    private @Nullable PendingRequest current;

    Client(Connection connection, int number) {
      this.connection = connection;
      this.number = number;
    }

    @Override
    public void send(Load.Turn turn) {
      current =
          PendingRequest.start(
              connection, request, priority, System.nanoTime(), call -> onEnd(call, turn));
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      connection.schedule(task, delayNanos);
    }

    private void onEnd(PendingRequest call, Load.Turn turn) {
      current = null;
      int server = nodes.indexOf(call.servedBy()) + 1;
      log.add(call.startNanos(), System.nanoTime(), call.outcome(), server);
      ended.incrementAndGet();
      if (call.outcome() == RequestOutcome.ANSWERED) {
        answeredBy.incrementAndGet(server);
        turn.next();
      } else if (call.outcome() == RequestOutcome.REJECTED) {
        turn.nextAfter(jitteredNanos(call.hintMillis()));
      } else {
        errors.add(call.error());
        turn.nextAfter(FAILURE_PAUSE_NANOS);
      }
    }

    /** Scales the retry hint by 1 to 2, depending on the client number and its request count. */
    private long jitteredNanos(long millis) {
      long nanos = TimeUnit.MILLISECONDS.toNanos(millis);
      double turn = (number + log.count()) * 0.618034;
      return nanos + (long) (nanos * (turn - Math.floor(turn)));
    }

    /** Abandons a late request. */
    private void sweep() {
      PendingRequest call = current;
      if (call != null) {
        var _ = call.abandonIfLate(System.nanoTime());
      }
    }
  }
}
