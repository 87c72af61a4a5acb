// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.RenameEngineModelRequest;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome engine rename MODEL NAME}: serves one engine's model under another name. */
@Command(
    name = "rename",
    description = {
      "Serve one engine's model under another name, as `engine add --name` does.",
      "The engine keeps its key and its other options."
    })
final class EngineRenameCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice target = new NodeChoice();

  @Parameters(
      index = "0",
      paramLabel = "MODEL",
      description = "The model's name, as `engine ls` shows it.")
  String model = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "Its new name in the mesh.")
  String name = "";

  @Option(names = "--engine", paramLabel = "URL", description = EngineUseCommand.ENGINE)
  String url = "";

  @Override
  public Integer call() throws IOException, StatusException {
    Identity operator = target.node.loadOperatorOrOwner();
    RenameEngineModelRequest request =
        RenameEngineModelRequest.newBuilder().setModel(model).setName(name).setUrl(url).build();
    try (NodeClient client = target.connect()) {
      String renamed = client.engines(operator).renameEngineModel(request).getUrl();
      spec.commandLine()
          .getOut()
          .println("%s at %s now serves %s as %s".formatted(renamed, client.name(), model, name));
      return 0;
    }
  }
}
