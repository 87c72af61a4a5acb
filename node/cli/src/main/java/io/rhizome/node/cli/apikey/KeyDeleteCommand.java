// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.apikey;

import io.rhizome.node.cli.policy.DeleteCommand;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.policy.access.ApiKey;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome key rm ID}: deletes an API key. */
@Command(name = "rm", description = "Delete an API key. Nodes stop accepting it.")
final class KeyDeleteCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      paramLabel = "ID",
      description = "The key's id or name, as `rhizome key ls` shows them.")
  String id = "";

  @Override
  public Integer call() throws IOException {
    DeleteCommand.delete(
        policy,
        ApiKey.KIND + "/" + id,
        "no API key '" + id + "'; list them with: `rhizome key ls`",
        spec);
    return 0;
  }
}
