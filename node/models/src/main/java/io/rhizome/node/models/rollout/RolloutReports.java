// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.v1.RolloutInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns the state of rollouts into problems, events and a gauge. Thread-safe; does not block. */
final class RolloutReports {
  private static final String RUNNING = "running";
  private static final String UNAPPROVED = "unapproved";
  private static final String COMPLETED = "completed";
  private static final String REVERTED = "reverted";

  private static final GrowthLimit LIMIT =
      new GrowthLimit(
          ProblemKind.LIMIT_NEAR,
          "rollouts",
          RolloutSpec.MAX_ROLLOUTS,
          "delete finished ones with `rhizome rollout rm MODEL`");

  private final EventSink events;
  private volatile List<RolloutInfo> rollouts = List.of();
  private @Nullable MultiGauge gauge;
  private volatile Map<String, String> exported = Map.of();

  RolloutReports(EventSink events) {
    this.events = events;
  }

  synchronized void bindTo(MeterRegistry registry) {
    gauge =
        MultiGauge.builder("rhizome.rollout.phase")
            .description("1 for the phase that a model's rollout is in")
            .register(registry);
    update(rollouts);
  }

  /** Takes the state after a round. */
  synchronized void update(List<RolloutInfo> latest) {
    rollouts = latest;
    Map<String, String> phases =
        latest.stream().collect(Collectors.toMap(RolloutInfo::getModel, RolloutReports::phaseOf));
    if (gauge == null || phases.equals(exported)) {
      return;
    }
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    phases
        .keySet()
        .forEach(model -> {
          for (String phase : List.of(RUNNING, UNAPPROVED, COMPLETED, REVERTED)) {
            rows.add(
                MultiGauge.Row.of(
                    Tags.of("model", model, "phase", phase),
                    () -> phase.equals(exported.get(model)) ? 1 : 0));
          }
        });
    exported = phases;
    // Rows are never replaced, because a scrape meanwhile could find one twice, and fail.
    gauge.register(rows);
  }

  private static String phaseOf(RolloutInfo rollout) {
    return rollout.getUnapprovedWave() > 0
        ? UNAPPROVED
        : rollout.getPhase().toLowerCase(Locale.ROOT);
  }

  List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    LIMIT.check("rollouts", rollouts.size()).ifPresent(problems::add);
    for (RolloutInfo rollout : rollouts) {
      String model = rollout.getModel();
      if (phaseOf(rollout).equals(UNAPPROVED)) {
        problems.add(
            ProblemKind.ROLLOUT_UNAPPROVED.of(
                model,
                "",
                "%s waits for the approval of wave %d"
                    .formatted(title(rollout), rollout.getUnapprovedWave()),
                "read `rhizome rollout status`, then run `rhizome rollout approve %s`"
                    .formatted(model)));
      } else if (phaseOf(rollout).equals(REVERTED)) {
        boolean accepted = rollout.getEndedByOperator();
        Problem problem =
            ProblemKind.ROLLOUT_REVERTED.of(
                model,
                "",
                title(rollout) + " was reverted: " + rollout.getReason(),
                "run `rhizome rollout start %s` for a fixed version".formatted(model)
                    + (accepted
                        ? ""
                        : ", or accept the verdict with `rhizome rollout revert %s`"
                            .formatted(model)));
        problems.add(accepted ? problem.withSeverity(Severity.INFO) : problem);
      }
    }
    return problems;
  }

  /**
   * Records the steps of a round. Every node does so, and the sink keeps each step once.
   *
   * @param before the state on this node's disk, which may be of an earlier revision, or empty
   */
  void recordSteps(RolloutState before, RolloutState after, RolloutInfo rollout) {
    String model = rollout.getModel();
    String revision = Long.toString(after.getRevision());
    String phase = after.getPhase().toLowerCase(Locale.ROOT);
    if (phase.equals(RUNNING)
        && after.getWave() == 0
        && before.getRevision() != after.getRevision()) {
      events.record("rollout-started", model, "", title(rollout) + " has started", revision);
    }
    after
        .getOutcomesMap()
        .forEach((wave, outcome) -> {
          if (!before.containsOutcomes(wave)) {
            events.record(
                "rollout-wave-ended",
                model,
                "",
                title(rollout) + ": " + outcome,
                revision + "/" + wave);
          }
        });
    if (!phase.equals(RUNNING) && !before.getPhase().equals(after.getPhase())) {
      events.record(
          "rollout-" + phase,
          model,
          "",
          "%s was %s: %s".formatted(title(rollout), phase, after.getReason()),
          revision);
    }
  }

  private static String title(RolloutInfo rollout) {
    return "the rollout of %s from version %d to %d"
        .formatted(rollout.getModel(), rollout.getFromVersion(), rollout.getToVersion());
  }
}
