// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pipeline;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.Backlog;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.DiscardBacklogsRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome pipeline discard}: deletes results that a node has set aside. */
@Command(
    name = "discard",
    description =
        "Delete the results or messages that a node has set aside, because their sink or source was removed.")
final class PipelineDiscardCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(paramLabel = "NAME", description = "The pipeline.")
  String name = "";

  @Option(names = "--sink", paramLabel = "NAME", description = "The sink (default: all).")
  String sink = "";

  @Option(names = "--force", description = "Delete the results. Without it, they are only named.")
  boolean force;

  @Override
  public Integer call() throws IOException {
    Backlogs found;
    try (NodeClient client = target.connect()) {
      found =
          client
              .pipelinesWithProof(target.node.operator.load())
              .discardBacklogs(
                  DiscardBacklogsRequest.newBuilder()
                      .setPipeline(name)
                      .setSink(sink)
                      .setDryRun(!force)
                      .build());
    }
    if (found.getBacklogsCount() == 0) {
      throw new ConfigException(
          "this node has set aside no such results of pipeline '%s'; `rhizome status` names the nodes that have"
              .formatted(name));
    }
    for (Backlog backlog : found.getBacklogsList()) {
      spec.commandLine()
          .getOut()
          .printf(
              "%s %d %s on %s%n",
              force ? "deleted" : "would delete",
              backlog.getResults(),
              BacklogLosses.describeContent(backlog),
              backlog.getNode());
    }
    if (!force) {
      throw new ConfigException("nothing was deleted; pass --force");
    }
    return 0;
  }
}
