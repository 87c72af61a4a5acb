// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.pipelines.PipelineStats.Outcome;
import io.rhizome.node.pipelines.objects.StillFrames;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.sources.SourceInput;
import io.rhizome.node.pipelines.steps.PayloadFields.Fit;
import io.rhizome.node.pipelines.steps.StepResult;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.lang.ref.SoftReference;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Takes the inputs of a source through the steps to the sinks. Its thread starts their steps, and
 * finishes them in the order of their arrival: it publishes a result, and only then acknowledges
 * its input. Thread-safe.
 */
final class PipelineRun implements AutoCloseable {
  /** Errors that blame the input. After any other, a message or a file's frame runs again. */
  private static final Set<ErrorCode> FINAL =
      Set.of(
          ErrorCode.INVALID,
          ErrorCode.UNSUITABLE,
          ErrorCode.TOO_LARGE,
          ErrorCode.MODEL_FAILED,
          ErrorCode.INTERNAL);

  /** Errors that come from an outage, or from an input that runs too long or ends its node. */
  private static final Set<ErrorCode> AMBIGUOUS =
      Set.of(ErrorCode.DEADLINE_EXCEEDED, ErrorCode.MAY_HAVE_RUN);

  /** An input is given up after this many such errors in a row, if another runs after each. */
  static final int MAX_LONE_FAILURES = 5;

  private static final Backoff RETRY_MILLIS = new Backoff(50, 2_000);

  private final boolean live;
  private final @Nullable StillFrames still;
  private final Function<SourceInput, CompletableFuture<StepResult>> steps;
  private final ResultPublisher publisher;
  private final DeviceHealth health;
  private final HealthEvents events;
  private final PipelineStats stats;
  private final WorkerThread thread;

  /** Guarded by this object, whose monitor also announces each change. */
  private final InputWindow<Task> window;

  private final NodeRuntime runtime;

  /** Set if the run's thread must look for silent devices. Guarded by this object. */
  private boolean silenceDue;

  /**
   * The failure of a camera that the sinks must hear of, after its last frames. Guarded likewise.
   */
  private @Nullable String downBecause;

  private @Nullable StepResult lastResult;

  /**
   * The latest input that passed all steps. No budget covers it, so it yields if memory is short.
   */
  private SoftReference<@Nullable SourceInput> lastKept = new SoftReference<>(null);

  /** An input, and its steps; null before they start, and for an input that is skipped. */
  private static final class Task {
    final SourceInput input;
    volatile @Nullable CompletableFuture<StepResult> result;

    Task(SourceInput input) {
      this.input = input;
    }

    boolean isDone() {
      CompletableFuture<StepResult> started = result;
      return started == null || started.isDone();
    }
  }

  /**
   * Starts a run.
   *
   * @param steps starts the steps of an input; does not block, and its result can be cancelled
   */
  PipelineRun(
      PipelineSpec spec,
      Function<SourceInput, CompletableFuture<StepResult>> steps,
      ResultPublisher publisher,
      DeviceHealth health,
      PipelineStats stats,
      NodeRuntime runtime) {
    this.steps = steps;
    this.publisher = publisher;
    this.health = health;
    this.stats = stats;
    this.runtime = runtime;
    live = Objects.requireNonNull(spec.source()).isLive();
    still =
        spec.source() instanceof PipelineSpec.Video video && video.skipUnchanged()
            ? publisher.stillFrames()
            : null;
    events = new HealthEvents(spec.name(), spec.source(), health, publisher, runtime);
    window = new InputWindow<>(spec.concurrency(), live);
    thread = runtime.worker("pipeline-" + spec.name(), this::work);
    thread.start();
  }

  /** Takes an input. Blocks while the window is full, unless the source is live. */
  synchronized void offer(SourceInput input) throws InterruptedException {
    downBecause = null;
    Task task = new Task(input);
    Optional<Task> before = window.waiting();
    InputWindow.Offer offer;
    while ((offer = window.offer(task)) == InputWindow.Offer.REFUSED) {
      wait();
    }
    if (offer == InputWindow.Offer.REPLACED) {
      stats.count(Outcome.DROPPED);
      before.orElseThrow().input.acknowledge().run();
    }
    notifyAll();
  }

  /** Takes the failure of the source. That of a camera is an event at the sinks. */
  synchronized void onSourceFailed(String why) {
    downBecause = live ? why : null;
    notifyAll();
  }

  /** Lets time pass in which the pipeline could hear its devices. */
  void onListened(long nanos) {
    health.onListened(nanos);
    if (!health.newlySilent().isEmpty()) {
      synchronized (this) {
        silenceDue = true;
        notifyAll();
      }
    }
  }

  /** Notes that the source works, at first or again. */
  void onSourceFlowing() {
    health.onResumed();
  }

  /** Returns the age of the oldest input that runs, or 0. */
  synchronized long oldestAgeNanos(long nowNanos) {
    return window.oldest().map(task -> nowNanos - task.input.arrivedNanos()).orElse(0L);
  }

  /** True if the results of all inputs so far are published. */
  synchronized boolean isIdle() {
    return window.oldest().isEmpty() && window.waiting().isEmpty();
  }

  /** False after a defect has ended the run's thread. */
  boolean isAlive() {
    return thread.isAlive();
  }

  private void work() throws InterruptedException {
    while (true) {
      awaitWork().run();
    }
  }

  private synchronized WorkerThread.Work awaitWork() throws InterruptedException {
    while (true) {
      if (silenceDue) {
        silenceDue = false;
        return events::publishSilences;
      }
      Optional<Task> done = window.oldest().filter(Task::isDone);
      Task next = done.or(window::start).orElse(null);
      if (next != null) {
        notifyAll();
        return done.isPresent() ? () -> finish(next) : () -> begin(next);
      }
      String why = downBecause;
      if (why != null && window.oldest().isEmpty()) {
        downBecause = null;
        return () -> publishDown(why);
      }
      wait();
    }
  }

  private void begin(Task task) {
    if (!events.needsNoSteps(task.input) && !isUnchanged(task.input)) {
      var _ = start(task).whenComplete((result, failure) -> wake());
    }
  }

  private void publishDown(String why) throws InterruptedException {
    forgetLastResult();
    events.publishDown(why);
  }

  private boolean isUnchanged(SourceInput input) {
    Frame frame = input.frame();
    return still != null && frame != null && still.isUnchanged(frame);
  }

  private synchronized void wake() {
    notifyAll();
  }

  private CompletableFuture<StepResult> start(Task task) {
    String oversize = task.input.oversize();
    CompletableFuture<StepResult> result =
        oversize.isEmpty()
            ? steps.apply(task.input)
            : CompletableFuture.failedFuture(new RefusedException(ErrorCode.TOO_LARGE, oversize));
    task.result = result;
    return result;
  }

  private void finish(Task task) throws InterruptedException {
    CompletableFuture<StepResult> result = task.result;
    if (result != null) {
      publish(task, result);
    } else if (task.input.frame() == null) {
      stats.count(Outcome.IGNORED);
      events.onSkipped(task.input);
    } else {
      stats.count(Outcome.UNCHANGED);
      StepResult last = lastResult;
      if (last != null) {
        events.publish(task.input, marked -> publisher.publish(marked, last, true));
      }
    }
    task.input.acknowledge().run();
    stats.setLag(runtime.nanos() - task.input.arrivedNanos());
    synchronized (this) {
      window.removeOldest();
    }
  }

  private void publish(Task task, CompletableFuture<StepResult> first) throws InterruptedException {
    CompletableFuture<StepResult> attempt = first;
    int loneFailures = 0;
    for (long retryMillis = RETRY_MILLIS.first(); ; retryMillis = RETRY_MILLIS.next(retryMillis)) {
      try {
        StepResult result = attempt.get();
        stats.onResult(result, runtime.nanos());
        lastResult = result;
        lastKept = result.kept() && !live ? new SoftReference<>(task.input) : lastKept;
        events.publish(task.input, marked -> publisher.publish(marked, result, false));
        return;
      } catch (ExecutionException e) {
        ServingError error = ApiErrors.of(Objects.requireNonNull(e.getCause()));
        if (FINAL.contains(error.code())) {
          refuse(task.input, error);
          return;
        }
        stats.onFailure(error.message());
        boolean failedAlone = !live && AMBIGUOUS.contains(error.code()) && runsAnother(task);
        loneFailures = failedAlone ? loneFailures + 1 : 0;
        if (live || loneFailures == MAX_LONE_FAILURES) {
          fail(task.input, error, true);
          return;
        }
        Thread.sleep(retryMillis);
        attempt = start(task);
      }
    }
  }

  /** Tests the steps with another input than the one that failed, and discards the result. */
  private boolean runsAnother(Task failed) throws InterruptedException {
    SourceInput other =
        Optional.ofNullable(lastKept.get()).or(() -> inputAfter(failed)).orElse(null);
    if (other == null) {
      return false;
    }
    CompletableFuture<StepResult> probe = steps.apply(other);
    try {
      return probe.get().kept();
    } catch (ExecutionException e) {
      // The steps fail for other inputs too, which the caller has recorded as their fault.
      return false;
    } finally {
      probe.cancel(false);
    }
  }

  private synchronized Optional<SourceInput> inputAfter(Task oldest) {
    return window.running().stream()
        .filter(task -> !task.equals(oldest) && task.input.oversize().isEmpty())
        .map(task -> task.input)
        .findFirst();
  }

  /**
   * Ends an input that the steps cannot use. The pipeline fails only if no device is left that
   * works.
   */
  private void refuse(SourceInput input, ServingError error) throws InterruptedException {
    Fit fit = events.judge(input, error);
    if (fit == Fit.FOREIGN) {
      stats.count(Outcome.IGNORED);
      return;
    }
    fail(input, error, fit == Fit.FAULTY);
    if (fit == Fit.FAULTY && !health.hasWellDevice()) {
      // The error may quote the input, which only operators may see.
      stats.onFailure(
          input.oversize().isEmpty()
              ? "the models refuse the inputs or fail on them"
              : error.message());
    }
  }

  private void fail(SourceInput input, ServingError error, boolean faulty)
      throws InterruptedException {
    stats.count(Outcome.FAILED);
    forgetLastResult();
    events.publishError(input, error, faulty);
  }

  private void forgetLastResult() {
    lastResult = null;
    if (still != null) {
      still.reset();
    }
  }

  /** Abandons the running inputs, which stay unacknowledged. Blocks. */
  @Override
  public void close() {
    thread.close();
    List<Task> abandoned;
    synchronized (this) {
      abandoned = window.running();
    }
    abandoned.stream()
        .map(task -> task.result)
        .filter(Objects::nonNull)
        .forEach(result -> result.cancel(false));
  }
}
