// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.alert;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.keys.Identity;
import io.rhizome.v1.TestReceiverRequest;
import io.rhizome.v1.TestReceiverResponse;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome alert test RECEIVER}: sends a test alert. */
@Command(
    name = "test",
    description = "Send a test alert from a node to a receiver, and say whether it arrived.")
final class AlertTestCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice node = NodeChoice.ofAny();

  @Parameters(paramLabel = "RECEIVER", description = "The name of a Receiver in policy.")
  String receiver = "";

  @Override
  public Integer call() throws IOException {
    Identity operator = node.node.operator.load();
    try (NodeClient client = node.connect()) {
      TestReceiverResponse sent =
          client
              .alertsWithProof(operator)
              .testReceiver(TestReceiverRequest.newBuilder().setReceiver(receiver).build());
      spec.commandLine()
          .getOut()
          .println("receiver " + receiver + " took a test alert from " + sent.getSender());
      return 0;
    }
  }
}
