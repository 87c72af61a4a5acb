// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.drift;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.v1.ReferenceChange;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome drift reset}: has the references of a model learned again. */
@Command(
    name = "reset",
    description = "Forget a model's references, and learn them from the next requests.")
final class DriftResetCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin DriftOptions options = new DriftOptions();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = "--model-version",
      paramLabel = "N",
      description = "Only this version (default: all).")
  long version;

  @Override
  public Integer call() throws IOException {
    try (NodeClient client = options.node.connect()) {
      return options.send(
          client,
          ReferenceChange.newBuilder().setModel(model).setVersion(version),
          spec.commandLine().getOut());
    }
  }
}
