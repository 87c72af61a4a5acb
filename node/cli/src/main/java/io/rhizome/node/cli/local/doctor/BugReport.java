// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.log.LogLine;
import io.rhizome.node.cli.output.Json;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.RunChecksResponse;
import java.util.List;
import java.util.TreeMap;

/**
 * What {@code doctor} has found. {@link #toJson} is the list of what may leave the mesh.
 *
 * @param problems those that a running node sees
 * @param log the end of the node's log, with its marks
 */
record BugReport(RunChecksResponse checkup, List<ProblemInfo> problems, List<String> log) {
  /** The number of log lines in a report, at most. */
  static final int LOG_LINES = 500;

  ObjectNode toJson() {
    ObjectNode report = Json.MAPPER.createObjectNode();
    new TreeMap<>(checkup.getVersionsMap()).descendingMap().forEach(report::put);
    ArrayNode checks = report.putArray("checks");
    for (RunChecksResponse.Check check : checkup.getChecksList()) {
      checks
          .addObject()
          .put("check", check.getName())
          .put("level", check.getLevel())
          .put("summary", check.getSummary())
          .put("remedy", check.getRemedy());
    }
    new TreeMap<>(checkup.getSettingsMap()).forEach(report.putObject("settings")::put);
    // The texts of a problem may quote an engine or a receiver.
    ArrayNode kinds = report.putArray("problems");
    problems.forEach(problem ->
        kinds.addObject().put("kind", problem.getKind()).put("severity", problem.getSeverity()));
    log.stream()
        .skip(Math.max(0, log.size() - LOG_LINES))
        .flatMap(line -> LogLine.withoutValues(line).stream())
        .forEach(report.putArray("log")::add);
    return report;
  }
}
