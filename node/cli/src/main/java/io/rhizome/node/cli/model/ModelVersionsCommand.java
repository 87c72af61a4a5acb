// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.grpc.Status;
import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.keys.Identity;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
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

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: all).")
  long version;

  @Option(names = "--everywhere", description = "Act on all nodes that have the model.")
  boolean everywhere;

  private final String resultFormat;

  /** Takes the format of the result line, whose arguments are count, model and node address. */
  ModelVersionsCommand(String resultFormat) {
    this.resultFormat = resultFormat;
  }

  /** Acts on one version, or on all if it is 0. Returns the number of versions affected. */
  abstract int apply(NodeClient node, Identity operator, String model, long version)
      throws StatusException;

  /** Prints what follows from the change, as a node that has made it sees it. */
  void printOutcome(NodeClient node, String prefix) {}

  @Override
  public Integer call() throws Exception {
    Identity key = target.node.operator.load();
    PrintWriter err = spec.commandLine().getErr();
    NodesChoice.Action action =
        (client, prefix) -> {
          int count = apply(client, key, model, version);
          spec.commandLine()
              .getOut()
              .println(prefix + resultFormat.formatted(count, model, client.name()));
          if (!everywhere) {
            printOutcome(client, prefix);
          }
          return 0;
        };
    if (!everywhere) {
      return target.onEach(err, action);
    }
    int status = onHolders(err, action);
    if (status == 0) {
      try (NodeClient asked = target.node.connect()) {
        printOutcome(asked, "");
      }
    }
    return status;
  }

  /** Asks every node, because the list of holders may be out of date, and aliases are not in it. */
  private int onHolders(PrintWriter err, NodesChoice.Action action) throws Exception {
    AtomicBoolean found = new AtomicBoolean();
    int status =
        target.everywhere(
            err,
            node -> node.getModelsList().stream().anyMatch(held -> held.getName().equals(model)),
            (client, prefix) -> {
              try {
                found.compareAndSet(false, action.run(client, prefix) == 0);
              } catch (StatusException e) {
                if (e.getStatus().getCode() != Status.Code.NOT_FOUND) {
                  throw e;
                }
              }
              return 0;
            });
    if (status == 0 && !found.get()) {
      err.println(
          "rhizome: no node that is up has '%s'%s; see `rhizome model ls`"
              .formatted(model, version == 0 ? "" : " version " + version));
      return ExitStatus.FAILED;
    }
    return status;
  }
}
