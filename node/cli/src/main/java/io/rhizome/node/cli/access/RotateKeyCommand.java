// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome mesh rotate-key}: rotates the mesh key. */
@Command(
    name = "rotate-key",
    description = "Rotate the mesh key, which protects the ids of responses.")
public final class RotateKeyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      long version = view.propose(List.of(rotation()));
      CommittedLine.print(
          EnrollmentKind.MESH_KEY.only(),
          "rotated",
          version,
          policy.json,
          spec.commandLine().getOut());
      return 0;
    }
  }

  /** Returns the change to a new random mesh key. It does not conflict with another rotation. */
  static Change rotation() {
    return Change.put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random(), Change.ANY);
  }
}
