// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.PreferEnginesRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome engine prefer}: lets a machine answer whenever it is free. */
@Command(
    name = "prefer",
    description = {
      "Let a node's engines answer whenever they are free, although another machine would finish first.",
      "The choice stays across restarts."
    })
final class EnginePreferCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Option(names = "--off", description = "End the preference.")
  boolean off;

  @Override
  public Integer call() throws IOException, StatusException {
    Identity operator = target.node.loadOperatorOrOwner();
    try (NodeClient client = target.connect()) {
      var _ =
          client
              .engines(operator)
              .preferEngines(PreferEnginesRequest.newBuilder().setPreferred(!off).build());
      spec.commandLine()
          .getOut()
          .println(
              "the engines of %s %s"
                  .formatted(
                      client.name(),
                      off ? "answer if they finish first" : "answer whenever they are free"));
      return 0;
    }
  }
}
