// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.keys.Identity;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** A command that acts on one or all versions of a model on each selected node. */
abstract class ModelVersionsCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(names = "--version", paramLabel = "N", description = "The model version (default: all).")
  long version;

  private final String resultFormat;

  /** Takes the format of the result line, whose arguments are count, model and node address. */
  ModelVersionsCommand(String resultFormat) {
    this.resultFormat = resultFormat;
  }

  /** Acts on one version, or on all if it is 0. Returns the number of versions affected. */
  abstract int apply(NodeClient node, Identity operator, String model, long version)
      throws StatusException;

  @Override
  public Integer call() throws Exception {
    Identity key = target.node.operator.load();
    return target.onEach(
        spec.commandLine().getErr(),
        (client, prefix) -> {
          int count = apply(client, key, model, version);
          spec.commandLine()
              .getOut()
              .println(prefix + resultFormat.formatted(count, model, client.address()));
          return 0;
        });
  }
}
