// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.previous.LongTextNotice;
import java.util.concurrent.Callable;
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

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(
      names = "--wait",
      description = "Follow the upgrade to its end, and fail unless it completes.")
  boolean follow;

  @Override
  public Integer call() throws InterruptedException {
    UpgradeWatch watch = new UpgradeWatch(node, spec.commandLine(), json);
    int status = follow ? watch.follow(0) : watch.show();
    if (!json) {
      LongTextNotice.printIfOperator(node, spec.commandLine().getErr());
    }
    return status;
  }
}
