// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.Printable;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.PipelineInfo;
import io.rhizome.v1.PipelineSinkInfo;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome pipeline status [NAME]}: the counts, faults and sinks of pipelines. */
@Command(name = "status", description = "Show a pipeline's counts, faults and sinks.")
final class PipelineStatusCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "NAME", arity = "0..1", description = "The pipeline (default: all).")
  String name = "";

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    ListPipelinesResponse found;
    try (NodeClient client = node.connect()) {
      found = client.pipelines(name);
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(Json.of(found)));
    } else if (found.getPipelinesCount() == 0) {
      out.println(PipelineListCommand.NONE);
    } else {
      found.getPipelinesList().forEach(pipeline -> print(pipeline, out));
    }
    return 0;
  }

  private static void print(PipelineInfo pipeline, PrintWriter out) {
    List<String> lines = new ArrayList<>();
    String owner = pipeline.getOwner().isEmpty() ? "" : " on " + pipeline.getOwner();
    lines.add(pipeline.getName() + ": " + pipeline.getState() + owner);
    if (!pipeline.getSource().isEmpty()) {
      lines.add("source: " + pipeline.getSource());
    }
    if (!owner.isEmpty()) {
      lines.add(
          String.format(
              Locale.ROOT,
              "rate: %.1f inputs a second, lag %d ms",
              pipeline.getRate(),
              pipeline.getLagMillis()));
    }
    if (pipeline.getQueuedMessages() > 0) {
      lines.add("queued: " + pipeline.getQueuedMessages() + " messages wait on disk");
    }
    addCounts(lines, "inputs", pipeline.getInputsMap());
    addCounts(lines, "escalations", pipeline.getEscalationsMap());
    pipeline.getFaultsList().forEach(fault -> lines.add("fault: " + fault));
    lines.forEach(line -> out.println(Printable.escape(line)));
    if (pipeline.getSinksCount() > 0) {
      Table table = new Table("SINK", "NODE", "QUEUED", "SENT", "DROPPED", "FAULT");
      for (PipelineSinkInfo sink : pipeline.getSinksList()) {
        table.row(
            sink.getName(),
            sink.getNode(),
            String.valueOf(sink.getQueued()),
            String.valueOf(sink.getSent()),
            String.valueOf(sink.getDropped()),
            sink.getFault().isEmpty() ? "-" : sink.getFault());
      }
      table.printWrapped(out);
    }
    out.println();
  }

  private static void addCounts(List<String> lines, String title, Map<String, Long> counts) {
    if (!counts.isEmpty()) {
      lines.add(
          new TreeMap<>(counts)
              .entrySet().stream()
                  .map(count -> count.getValue() + " " + count.getKey())
                  .collect(Collectors.joining(", ", title + ": ", "")));
    }
  }
}
