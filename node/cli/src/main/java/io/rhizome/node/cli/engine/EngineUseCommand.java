// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.UseEngineModelRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome engine use MODEL}: gives a name the weights that one engine has under it. */
@Command(
    name = "use",
    description = {
      "Give a model's name the weights that one engine has under it, in the whole mesh.",
      "Engines with other weights then stop answering for it. If the vectors change, build search indexes again."
    })
final class EngineUseCommand implements Callable<Integer> {
  static final String ENGINE =
      "The engine's address, if several of the node have the model (default: the one that is kept apart).";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name, as `engine ls` shows it.")
  String model = "";

  @Option(names = "--engine", paramLabel = "URL", description = ENGINE)
  String url = "";

  @Override
  public Integer call() throws IOException, StatusException {
    Identity operator = target.node.operator.load();
    try (NodeClient client = target.connect()) {
      String used =
          client
              .engines(operator)
              .useEngineModel(
                  UseEngineModelRequest.newBuilder().setModel(model).setUrl(url).build())
              .getUrl();
      spec.commandLine()
          .getOut()
          .println("%s now has the weights of %s at %s".formatted(model, used, client.name()));
      return 0;
    }
  }
}
