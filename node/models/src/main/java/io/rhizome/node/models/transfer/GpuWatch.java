// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.loading.GpuFallback;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reports the models that run on the CPU beside a GPU, and has them moved when there is room. Has a
 * timer only while some model lacks room. Thread-safe.
 */
final class GpuWatch {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Models models;
  private final Timers timers;
  private final AtomicBoolean scheduled = new AtomicBoolean();

  GpuWatch(Models models, Timers timers) {
    this.models = models;
    this.timers = timers;
  }

  /** Schedules a review of the models that lack room, unless one is due. */
  void reviewLater() {
    if (scheduled.compareAndSet(false, true)) {
      var _ = timers.schedule(this::review, PERIOD_NANOS);
    }
  }

  private void review() {
    scheduled.set(false);
    var _ =
        models
            .moveToGpus()
            .whenComplete((lacksRoom, failure) -> {
              if (failure != null || lacksRoom) {
                reviewLater();
              }
            });
  }

  /** Describes the worst of the fallbacks. */
  static Optional<Problem> problem(List<GpuFallback> fallbacks) {
    return fallbacks.stream()
        .max(Comparator.comparing(each -> each.placement().shortfall()))
        .map(worst -> problem(worst, fallbacks.size() - 1));
  }

  private static Problem problem(GpuFallback worst, int others) {
    Placement placement = worst.placement();
    String name = worst.model().manifest().name();
    String summary =
        "model %s runs %son the CPU%s: %s"
            .formatted(
                name,
                placement.device().partlyOnCpu() ? "partly " : "",
                others == 0 ? "" : ", and " + others + " more too",
                placement.reason());
    String remedy =
        switch (placement.shortfall()) {
          case FAILED ->
              "run `rhizome gpu check` on that machine, fix what it reports, and restart the node";
          case NOT_SET_UP ->
              "restart the node after the setup, or set executor.device to cpu if that is intended";
          case NO_ROOM, NONE ->
              "unload another model or use a smaller one; it moves by itself when there is room";
        };
    return ProblemKind.GPU_UNUSED
        .ofThisNode(summary, remedy)
        .withSeverity(placement.shortfall() == Shortfall.FAILED ? Severity.WARNING : Severity.INFO);
  }
}
