// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wide;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Scores a large table with a job, and with a user's script. */
final class TableJobRow implements JobNode.Row {
  private static final int ROWS = 1_000_000;
  private static final String PYTHON = "RHIZOME_TABLES_PYTHON";
  private static final String SCRIPT =
      "integration-tests/benchmarks/src/main/scripts/score_table.py";

  @Override
  public String name() {
    return "job";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "XGBoost with 200 trees scores a CSV file of %,d rows and 20 columns into a second file."
            .formatted(ROWS),
        "ratio: the job's time / that of a script with pandas, with its start. wrong: rows whose",
        "cells or label differ from the script's, or whose score does by over 1e-5.");
  }

  @Override
  public Optional<String> skipReason() {
    return System.getenv().getOrDefault(PYTHON, "").isEmpty()
        ? Optional.of(
            "set "
                + PYTHON
                + " to the path of a Python with node/cli/src/main/resources/convert/tables.txt")
        : Optional.empty();
  }

  @Override
  public Readings run(JobNode node, Scale scale) throws IOException, InterruptedException {
    String python = Path.of(System.getenv(PYTHON)).toAbsolutePath().toString();
    String script = node.mesh().checkout().root().resolve(SCRIPT).toString();
    node.run(List.of(python, script, "make", Integer.toString(ROWS)));
    // A node with a model warms up while it is idle, which would slow the script.
    double ofScript = node.time(List.of(python, script, "score"));
    node.publish("push", "trees.json", "--python", python);

    Readings readings = node.runJob("rows.csv", "by-job.csv", "--input rows.csv");

    return readings
        .with("script_s", ofScript)
        .with("ratio", readings.of("job_s") / ofScript)
        .with("wrong", Double.parseDouble(node.run(List.of(python, script, "compare"))));
  }
}
