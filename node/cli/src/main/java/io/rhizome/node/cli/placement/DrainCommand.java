// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.grpc.StatusException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.DrainNodeRequest;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome node drain}: moves a node's copies to other nodes. */
@Command(
    name = "drain",
    description = {
      "Move a node's placed models to other nodes, and give it no new ones.",
      "Each copy serves until its replacement is warm. The node stays drained after a restart."
    })
public final class DrainCommand implements Callable<Integer> {

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();

  @Option(names = "--undo", description = "Let the node take copies again.")
  boolean undo;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description = "Fail if copies are still moving after this time (default: 5m).")
  String timeout = "5m";

  @Override
  public Integer call() throws Exception {
    Duration limit = NodeDrain.parseTimeout(timeout);
    Identity operator = target.node.operator.load();
    return target.onEach(
        spec.commandLine().getErr(),
        (client, prefix) ->
            drain(
                client,
                operator,
                limit,
                line -> spec.commandLine().getOut().println(prefix + line)));
  }

  private int drain(NodeClient client, Identity operator, Duration limit, Consumer<String> print)
      throws StatusException, InterruptedException {
    if (undo) {
      client.placement(operator).drainNode(DrainNodeRequest.getDefaultInstance());
      print.accept(client.name() + " takes copies again");
      return 0;
    }
    NodeDrain.Left left = new NodeDrain(client, operator, print).run(false, limit);
    left.staying().forEach(print);
    left.unmoved().forEach(print);
    boolean empty = left.staying().isEmpty() && left.unmoved().isEmpty();
    print.accept(
        empty
            ? "drained " + client.name()
            : client.name() + " takes no new copies, but still serves some");
    return empty ? 0 : ExitStatus.FAILED;
  }
}
