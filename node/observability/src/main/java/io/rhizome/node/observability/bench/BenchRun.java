// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.grpc.Status;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.BenchStep;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.RunBenchRequest;
import io.rhizome.v1.RunBenchResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Drives one test under load on the calling thread: it finds the workload that the model accepts,
 * and runs a {@link LoadStep} for each number of users that the {@link LoadRamp} chooses.
 */
final class BenchRun {
  /** The errors with which a model may refuse a request for another task. */
  private static final Set<String> REFUSALS =
      Set.of("invalid", "unsuitable", "unknown_model", "model_failed");

  /** The time after which a waiting test checks whether it should go on. */
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RunBenchRequest asked;
  private final Target target;
  private final OtherClients others;
  private final LongSupplier nanoClock;
  private final long endNanos;
  private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();
  private final Map<Long, Runnable> inFlight = new HashMap<>();
  private long sent;
  private BenchResult.@Nullable End interruption;
  private volatile @Nullable Status cancellation;

  /** Sends requests into the mesh. Does not block. */
  interface Target {
    /** Returns what cancels the request. Calls {@code onEnded} once, on any thread. */
    Runnable send(Workload.Sample sample, Consumer<Outcome> onEnded);
  }

  /** The end of a request, with the message of its error. */
  record Outcome(RequestRecord request, String error) {}

  private record Ended(long number, Outcome outcome) {}

  BenchRun(RunBenchRequest asked, Target target, OtherClients others, LongSupplier nanoClock) {
    this.asked = asked;
    this.target = target;
    this.others = others;
    this.nanoClock = nanoClock;
    endNanos = nanoClock.getAsLong() + TimeUnit.MILLISECONDS.toNanos(asked.getMaxMillis());
  }

  /** Lets {@link #run} throw this status within a second. Thread-safe. */
  void cancel(Status why) {
    cancellation = why;
  }

  /** Runs the test, and cancels whatever is in flight at its end. Throws a gRPC status. */
  void run(List<Workload> candidates, Consumer<RunBenchResponse> progress)
      throws InterruptedException {
    try {
      Workload workload = firstAccepted(candidates);
      progress.accept(RunBenchResponse.newBuilder().setWorkload(workload.description()).build());
      LoadRamp ramp = new LoadRamp(asked.getMaxUsers());
      long stepNanos = TimeUnit.MILLISECONDS.toNanos(asked.getStepMillis());
      for (OptionalInt users = OptionalInt.of(1); users.isPresent(); ) {
        BenchStep step = runStep(workload, users.getAsInt(), stepNanos);
        if (step == null) {
          break;
        }
        progress.accept(RunBenchResponse.newBuilder().setStep(step).build());
        users = ramp.next(step);
      }
      if (interruption != null) {
        ramp.stop(interruption);
      }
      progress.accept(
          RunBenchResponse.newBuilder()
              .setResult(ramp.result().setOtherRequests(others.requests()))
              .build());
    } finally {
      inFlight.values().forEach(Runnable::run);
    }
  }

  /** Sends one request of each workload until one succeeds, which also loads a cold model. */
  private Workload firstAccepted(List<Workload> candidates) throws InterruptedException {
    Outcome first = null;
    for (Workload workload : candidates) {
      send(workload);
      Outcome outcome = awaitOutcome();
      if (outcome == null) {
        throw Status.DEADLINE_EXCEEDED
            .withDescription(
                interruption == BenchResult.End.YIELDED
                    ? "the mesh rejects real requests already; try again when it is less busy"
                    : "the first request got no answer in time; raise --max-time")
            .asRuntimeException();
      }
      if (outcome.request().getFailure().isEmpty()) {
        return workload;
      }
      if (!REFUSALS.contains(outcome.request().getFailure())) {
        throw refusal(workload, outcome, "");
      }
      first = first == null ? outcome : first;
    }
    boolean made = asked.getTextsCount() + asked.getFilesCount() + asked.getBodiesCount() == 0;
    throw refusal(
        candidates.get(0),
        Objects.requireNonNull(first),
        made ? "; give requests that the model takes with --samples" : "");
  }

  private static RuntimeException refusal(Workload workload, Outcome outcome, String remedy) {
    return Status.FAILED_PRECONDITION
        .withDescription(
            "the first request (%s) failed as %s: %s%s"
                .formatted(
                    workload.description(),
                    outcome.request().getFailure(),
                    outcome.error(),
                    remedy))
        .asRuntimeException();
  }

  /** Returns null if the test was interrupted. */
  private @Nullable BenchStep runStep(Workload workload, int users, long minNanos)
      throws InterruptedException {
    LoadStep step = new LoadStep(users, nanoClock.getAsLong(), minNanos);
    for (int user = 0; user < users; user++) {
      send(workload);
    }
    while (!step.isOver()) {
      Outcome outcome = awaitOutcome();
      if (outcome == null) {
        return null;
      }
      if (step.onEnded(nanoClock.getAsLong(), outcome.request())) {
        send(workload);
      }
    }
    return step.result();
  }

  private void send(Workload workload) {
    long number = sent++;
    inFlight.put(
        number,
        target.send(
            workload.samples().apply(number), outcome -> ended.add(new Ended(number, outcome))));
  }

  /** Returns null if the test was interrupted. */
  private @Nullable Outcome awaitOutcome() throws InterruptedException {
    while (true) {
      Status cancelled = cancellation;
      if (cancelled != null) {
        throw cancelled.asRuntimeException();
      }
      long nowNanos = nanoClock.getAsLong();
      if (nowNanos - endNanos >= 0 || others.suffer(nowNanos)) {
        interruption =
            nowNanos - endNanos >= 0 ? BenchResult.End.MAX_TIME : BenchResult.End.YIELDED;
        return null;
      }
      Ended next = ended.poll(CHECK_NANOS, TimeUnit.NANOSECONDS);
      if (next != null) {
        inFlight.remove(next.number());
        return next.outcome();
      }
    }
  }
}
