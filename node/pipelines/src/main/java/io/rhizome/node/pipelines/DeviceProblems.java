// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.PipelineDevices.State;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.pipelines.DeviceHealth.Fault;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.text.Excerpt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Words the faults of a pipeline's sensors. No text quotes a payload, which only operators may see.
 */
final class DeviceProblems {
  /** Further devices share one problem, so that a dead gateway does not bury all other problems. */
  private static final int MAX_NAMED = 5;

  private static final int MAX_SUBJECT_CHARS = 128;

  private DeviceProblems() {}

  /** Returns the problems. {@code ignored} counts the messages that were no readings. */
  static List<Problem> of(
      PipelineSpec spec, PipelineSpec.Subscription source, DeviceHealth health, long ignored) {
    String tail = "see `rhizome pipeline tail " + spec.name() + "`";
    List<Fault> faults = health.faults();
    List<Problem> problems = new ArrayList<>();
    for (Fault fault : faults.subList(0, Math.min(MAX_NAMED, faults.size()))) {
      String topic = fault.topic().isEmpty() ? source.topic() : fault.topic();
      String subject =
          spec.name()
              + "/"
              + topic
                  .substring(0, Math.min(MAX_SUBJECT_CHARS, topic.length()))
                  .replaceAll("\\p{C}", "?");
      boolean silent = fault.state() == State.SILENT;
      String remedy = silent ? "check the device" : "check the device, and " + tail;
      if (fault.topic().isEmpty()) {
        remedy = "check source.topic and source.fields";
      } else if (source.hasWildcard()) {
        remedy += ". If it is gone for good, publish an empty message to its topic";
      }
      problems.add(
          ProblemKind.PIPELINE_DEVICE.of(
              subject,
              spec.site(),
              "pipeline %s gets %s from %s"
                      .formatted(
                          spec.name(),
                          silent ? "no reading" : "unusable readings",
                          Excerpt.of(topic))
                  + (silent
                      ? " within " + health.silence().orElse(Duration.ZERO).toSeconds() + " s"
                      : ""),
              remedy));
    }
    if (faults.size() > MAX_NAMED) {
      problems.add(
          ProblemKind.PIPELINE_DEVICE.of(
              spec.name(),
              spec.site(),
              "pipeline %s has %d more devices that are silent or send unusable readings"
                  .formatted(spec.name(), faults.size() - MAX_NAMED),
              tail));
    } else if (faults.isEmpty()
        && !health.hasDevices()
        && ignored >= DeviceHealth.FAILURES_OF_A_FAULT) {
      problems.add(
          ProblemKind.PIPELINE_DEVICE
              .of(
                  spec.name(),
                  spec.site(),
                  "pipeline %s has found no reading among %d messages"
                      .formatted(spec.name(), ignored),
                  "check source.topic and source.fields")
              .withSeverity(Severity.INFO));
    }
    return problems;
  }
}
