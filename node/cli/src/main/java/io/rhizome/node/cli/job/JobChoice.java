// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.v1.JobInfo;
import java.io.PrintWriter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options that select a job, a node and the output format. */
final class JobChoice {
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "ID", description = "The job's id.")
  String id = "";

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  /** Prints a job as one line, or as JSON. */
  void print(JobInfo job, PrintWriter out) {
    out.println(json ? Json.document(Json.of(job)) : JobText.line(job));
  }
}
