// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.PolicySnapshot;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome policy protect}: signs all policy, after which every node verifies it. */
@Command(
    name = "protect",
    description =
        "List all policy and sign it as it is. From then on, every node verifies policy, so that no voter can forge it."
            + " New meshes start like this. Safe to rerun.")
final class PolicyProtectCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(names = "--yes", description = "Sign without asking.")
  boolean yes;

  @Override
  public Integer call() throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter err = spec.commandLine().getErr();
    long version = new Protection(policy, policy.json ? err : out, err, yes).run();
    CommittedLine.print(
        PolicySnapshot.PROTECTION, "policy", "protected", version, policy.json, out);
    return 0;
  }
}
