// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome upgrade status}: the stage of each node. */
@Command(
    name = "status",
    description = "List the stage of each node, and say why the upgrade waits or has stopped.")
final class UpgradeStatusCommand implements Callable<Integer> {
  private static final Logger log = LoggerFactory.getLogger(UpgradeStatusCommand.class);

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(
      names = "--wait",
      description = "Follow the upgrade to its end, and fail unless it completes.")
  boolean follow;

  /** The command of release 0.6, which may have begun the upgrade, does not print this. */
  private void printNotice() {
    PrintWriter err = spec.commandLine().getErr();
    try (NodeClient client = node.connect();
        PolicyView view =
            PolicyView.read(node, node.operator.load(), CallRetries.sleeping(err::println), true)) {
      LongTextNotice.print(client, view, err);
    } catch (IOException | ConfigException | StatusRuntimeException e) {
      log.debug("policy needs the operator's key, and the status does not", e);
    }
  }

  @Override
  public Integer call() throws InterruptedException {
    UpgradeWatch watch = new UpgradeWatch(node, spec.commandLine(), json);
    int status = follow ? watch.follow(0) : watch.show();
    if (!json) {
      printNotice();
    }
    return status;
  }
}
