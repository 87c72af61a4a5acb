// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.client.calls.JobProtocol;
import io.rhizome.client.calls.NodeClient;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome job retry}: reruns failed and cancelled items. */
@Command(name = "retry", description = "Rerun a job's failed and cancelled items.")
final class JobRetryCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin JobChoice choice = new JobChoice();

  @Override
  public Integer call() {
    try (NodeClient client = choice.node.connect()) {
      choice.print(
          client.jobChanges().retryJob(JobProtocol.request(choice.id)),
          spec.commandLine().getOut());
      return 0;
    }
  }
}
