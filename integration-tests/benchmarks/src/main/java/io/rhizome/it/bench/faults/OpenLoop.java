// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Sends requests to one node on a schedule, regardless of earlier outcomes. Latency counts from the
 * scheduled send time, which avoids coordinated omission. A request that is still pending one
 * second after its deadline counts as failed.
 */
final class OpenLoop implements AutoCloseable {
  private static final int CONNECTIONS = 4;
  private static final Duration END_LIMIT =
      Duration.ofMillis(TimerRequest.DEADLINE_MILLIS + 10_000);
  private static final long SWEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final List<Connection> connections;
  private final byte[] request;
  private final List<String> kinds;
  private final ErrorCounts errors;

  /**
   * Connects to the node.
   *
   * @param kinds the priority class of each kind of request
   */
  OpenLoop(int port, byte[] request, List<String> kinds, ErrorCounts errors) {
    this.connections = Connection.open(port, CONNECTIONS);
    this.request = request;
    this.kinds = kinds;
    this.errors = errors;
  }

  /** Sends all requests, waits for them and returns the outcomes for each kind. */
  List<RequestWindow> run(ArrivalSchedule arrivals) throws InterruptedException {
    Load load = new Load();
    List<Sender> senders = connections.stream().map(Sender::new).toList();
    long start = System.nanoTime();
    for (int i = 0; i < arrivals.count(); i++) {
      long at = start + arrivals.nanos(i);
      int kind = arrivals.kind(i);
      Sender sender = senders.get(i % CONNECTIONS);
      Runnable ended = load.beginAt(at);
      sender.connection.execute(() -> sender.send(kind, at, ended));
    }
    load.finish(END_LIMIT);
    List<RequestWindow> windows = new ArrayList<>();
    for (int i = 0; i < kinds.size(); i++) {
      int kind = i;
      windows.add(RequestWindow.of(senders.stream().map(s -> s.logs.get(kind)).toList()));
    }
    return windows;
  }

  /** Sends on one connection. Confined to its event loop after construction. */
  private final class Sender {
    private final Connection connection;
    private final List<RequestLog> logs = kinds.stream().map(kind -> new RequestLog()).toList();
    private final Set<PendingRequest> inFlight = new LinkedHashSet<>();

    Sender(Connection connection) {
      this.connection = connection;
      connection.repeat(this::abandonLate, SWEEP_NANOS);
    }

    void send(int kind, long at, Runnable ended) {
      inFlight.add(
          PendingRequest.start(
              connection,
              request,
              kinds.get(kind),
              at,
              call -> onEnd(call, logs.get(kind), ended)));
    }

    private void onEnd(PendingRequest call, RequestLog log, Runnable ended) {
      inFlight.remove(call);
      log.add(call.startNanos(), System.nanoTime(), call.outcome(), 0);
      if (call.outcome() == RequestOutcome.FAILED) {
        errors.add(call.error());
      }
      ended.run();
    }

    /** Requests are ordered oldest first, so the scan stops at the first that is not late. */
    private void abandonLate() {
      long now = System.nanoTime();
      for (PendingRequest call : List.copyOf(inFlight)) {
        if (!call.abandonIfLate(now)) {
          return;
        }
      }
    }
  }

  @Override
  public void close() {
    connections.forEach(Connection::close);
  }
}
