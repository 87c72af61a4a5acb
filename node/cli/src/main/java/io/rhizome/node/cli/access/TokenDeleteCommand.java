// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.policy.DeleteCommand;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome token rm}: deletes a join token. */
@Command(name = "rm", description = "Delete a join token, so that it can no longer be used.")
final class TokenDeleteCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "TOKEN", description = "The token's id; see: rhizome token ls.")
  String id = "";

  @Override
  public Integer call() throws IOException {
    DeleteCommand.delete(
        policy,
        EnrollmentKind.TOKEN.text() + "/" + id,
        "there is no token " + id + "; see: `rhizome token ls`",
        spec);
    return 0;
  }
}
