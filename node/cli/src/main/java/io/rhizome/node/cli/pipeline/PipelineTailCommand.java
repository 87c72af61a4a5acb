// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.text.Printable;
import io.rhizome.v1.TailPipelineResponse;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome pipeline tail NAME}: a pipeline's results as they come. */
@Command(
    name = "tail",
    description =
        "Print a pipeline's latest results as JSON lines, and follow them. Needs an operator's key.")
final class PipelineTailCommand implements Callable<Integer> {
  private static final long POLL_MILLIS = 500;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "NAME", description = "The pipeline.")
  String name = "";

  @Option(names = "--count", paramLabel = "N", description = "End after this many results.")
  long count = Long.MAX_VALUE;

  @Override
  public Integer call() throws InterruptedException {
    if (count < 1) {
      throw new ParameterException(spec.commandLine(), "--count must be at least 1, not " + count);
    }
    PrintWriter out = spec.commandLine().getOut();
    try (NodeClient client = node.connect()) {
      // The first call shows that the node answers and knows the pipeline.
      var _ = client.pipelines(name);
      String cursor = "";
      long left = count;
      // A closed pipe, as after `| head`, ends the command.
      while (!out.checkError()) {
        TailPipelineResponse next = awaitOwner(client, cursor);
        if (next.getMissed() > 0) {
          warn(next.getMissed() + " results came too fast to be shown; sinks get all");
        }
        next.getResultsList().stream().limit(left).forEach(out::println);
        out.flush();
        left -= next.getResultsCount();
        if (left <= 0) {
          break;
        }
        cursor = next.getCursor();
        Thread.sleep(POLL_MILLIS);
      }
    }
    return 0;
  }

  /** Waits while the pipeline moves to another node, or while its site is silent. */
  private TailPipelineResponse awaitOwner(NodeClient client, String cursor)
      throws InterruptedException {
    for (boolean warned = false; ; warned = true) {
      try {
        return client.tailPipeline(name, cursor);
      } catch (StatusRuntimeException e) {
        boolean late = e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
        if (!late && e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
          throw e;
        }
        if (late) {
          // The command ends here if the silent node is the one that it asks.
          var _ = client.pipelines(name);
        }
        if (!warned) {
          warn(
              "waiting: "
                  + (late
                      ? "the pipeline's node does not answer in time"
                      : e.getStatus().getDescription()));
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  private void warn(String text) {
    spec.commandLine().getErr().println(Printable.escape(text));
    spec.commandLine().getErr().flush();
  }
}
