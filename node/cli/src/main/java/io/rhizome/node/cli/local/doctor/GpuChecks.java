// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.local.checks.CheckResult;
import io.rhizome.node.cli.local.gpu.MachineTrial;
import io.rhizome.node.executor.trial.GpuTrial;
import io.rhizome.node.executor.trial.GpuTrial.Verdict;
import java.io.IOException;
import java.util.List;

/** Tries each model format on each GPU that a node would list. */
final class GpuChecks {
  private static final String CHECK = "gpu";

  private GpuChecks() {}

  /** Returns the result of the driver alone if the node would list no GPU. */
  static List<CheckResult> run(NodeConfig config, CheckResult driver) throws InterruptedException {
    try {
      List<CheckResult> results =
          new MachineTrial(config.executorConfig(), GpuTrial.FORMATS, null)
              .run(line -> {}).stream().map(GpuChecks::result).toList();
      return results.isEmpty() ? List.of(driver) : results;
    } catch (IOException e) {
      return List.of(
          driver,
          CheckResult.warning(
              CHECK, "no check ran: " + e.getMessage(), "free space in the temporary directory"));
    }
  }

  private static CheckResult result(MachineTrial.Line line) {
    String summary =
        "%s on %s (%s): %s"
            .formatted(line.format(), line.device(), line.gpu().name(), line.outcome().text());
    return line.outcome().verdict() == Verdict.FAILED
        ? CheckResult.warning(
            CHECK, summary, "update the GPU's driver, and run `rhizome gpu setup`")
        : CheckResult.ok(CHECK, summary);
  }
}
