// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome policy audit}: prints the audit log of policy. */
@Command(
    name = "audit",
    description = "Show the last 1024 policy changes and enrollments, with author and time.")
public final class AuditCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.open()) {
      new PolicyLines(view.image().records(), change -> true, new PolicyNames(view))
          .print(policy.json, spec.commandLine().getOut());
      return 0;
    }
  }
}
