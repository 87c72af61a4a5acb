// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.PipelineInfo;
import io.rhizome.v1.PipelineSinkInfo;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome pipeline ls}: one row for each pipeline. */
@Command(name = "ls", description = "List the pipelines with their nodes and rates.")
final class PipelineListCommand implements Callable<Integer> {
  static final String NONE =
      "policy has no Pipeline; `rhizome policy schema Pipeline` shows its fields";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    ListPipelinesResponse all;
    try (NodeClient client = node.connect()) {
      all = client.pipelines("");
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(Json.of(all)));
    } else if (all.getPipelinesCount() == 0) {
      out.println(NONE);
    } else {
      Table table =
          new Table("NAME", "STATE", "SITE", "NODE", "INPUTS/S", "LAG MS", "DROPPED", "QUEUED");
      for (PipelineInfo pipeline : all.getPipelinesList()) {
        table.row(
            pipeline.getName(),
            pipeline.getState(),
            pipeline.getSite().isEmpty() ? "-" : pipeline.getSite(),
            pipeline.getOwner().isEmpty() ? "-" : pipeline.getOwner(),
            String.format(Locale.ROOT, "%.1f", pipeline.getRate()),
            String.valueOf(pipeline.getLagMillis()),
            String.valueOf(pipeline.getInputsOrDefault("dropped", 0)),
            String.valueOf(
                pipeline.getQueuedMessages()
                    + pipeline.getSinksList().stream()
                        .mapToLong(PipelineSinkInfo::getQueued)
                        .sum()));
      }
      table.print(out);
    }
    return 0;
  }
}
