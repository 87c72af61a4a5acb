// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;

/**
 * Cancels requests in flight, most of them queued and the rest running. An execution takes 500 ms,
 * which is long enough to distinguish the two. A queued request leaks if it remains 100 ms after
 * its cancellation. A running request leaks if it remains 100 ms after its execution.
 */
final class CancelRow implements FaultsRow {
  private static final String MODEL = "timer-cancel";
  private static final int SERVICE_MILLIS = 500;
  private static final int AT_ONCE = 48;
  private static final int REQUEST_BYTES = 4;
  private static final int MOST_ROUNDS = 100;
  private static final long GRACE_MILLIS = 100;
  private static final long END_MILLIS = 5_000;

  @Override
  public String name() {
    return "cancel";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PLAIN;
  }

  private static int wanted(Scale scale) {
    return scale.of(1_000, 200);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %,d requests to a %d ms model, %d at a time, are cancelled after 10 to 200 ms.
    leaked: requests in excess of a holder's workers %d ms after cancellation, plus any still
    in flight %d ms after the executions end.
    """
        .formatted(wanted(scale), SERVICE_MILLIS, AT_ONCE, GRACE_MILLIS, GRACE_MILLIS)
        .lines()
        .toList();
  }

  /** The request counts of one round. */
  private record Round(int cancelled, int otherwise, int queuedLeft, int runningLeft) {}

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    mesh.hold(MODEL, SERVICE_MILLIS);
    RandomGenerator random = new Random(scale.seed());
    int cancelled = 0;
    int otherwise = 0;
    int queuedLeft = 0;
    int runningLeft = 0;
    ErrorCounts errors = new ErrorCounts();
    try (Connection connection = Connection.open(mesh.entryPort(), 1).get(0)) {
      for (int i = 0; i < MOST_ROUNDS && cancelled < wanted(scale); i++) {
        Round round = round(mesh, connection, random.nextLong(10, 200), errors);
        cancelled += round.cancelled;
        otherwise += round.otherwise;
        queuedLeft += round.queuedLeft;
        runningLeft += round.runningLeft;
      }
    }
    errors.lines().forEach(line -> System.out.println("  not cancelled: " + line));
    return new Readings()
        .with("requests", cancelled + otherwise)
        .with("cancelled", cancelled)
        .with("queued_left", queuedLeft)
        .with("running_left", runningLeft)
        .with("leaked", queuedLeft + runningLeft);
  }

  private static Round round(
      FaultMesh mesh, Connection connection, long afterMillis, ErrorCounts errors)
      throws InterruptedException {
    byte[] request = TimerRequest.encode(MODEL, REQUEST_BYTES);
    List<PendingRequest> calls = new ArrayList<>();
    AtomicInteger cancelled = new AtomicInteger();
    CountDownLatch open = new CountDownLatch(AT_ONCE);
    connection.execute(() -> {
      for (int i = 0; i < AT_ONCE; i++) {
        calls.add(
            PendingRequest.start(
                connection,
                request,
                "standard",
                System.nanoTime(),
                call -> {
                  if (call.outcome() == RequestOutcome.CANCELLED) {
                    cancelled.incrementAndGet();
                  } else {
                    errors.add(call.error());
                  }
                  open.countDown();
                }));
      }
    });
    Thread.sleep(afterMillis);
    connection.execute(() -> calls.forEach(PendingRequest::cancel));
    if (!open.await(END_MILLIS, TimeUnit.MILLISECONDS)) {
      throw new IllegalStateException(open.getCount() + " calls did not complete");
    }
    Thread.sleep(GRACE_MILLIS);
    int queued = left(mesh, mesh.environment().workers());
    Thread.sleep(SERVICE_MILLIS);
    int running = left(mesh, 0);
    return new Round(cancelled.get(), AT_ONCE - cancelled.get(), queued, running);
  }

  /** Sums the requests in flight in excess of {@code allowed} per holder. */
  private static int left(FaultMesh mesh, int allowed) {
    int left = 0;
    for (int holder : FaultMesh.HOLDERS) {
      left += Math.max(0, mesh.inFlight(holder) - allowed);
    }
    return left;
  }
}
