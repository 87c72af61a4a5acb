// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.OperatorRestore;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome operator restore}: makes an operator's key from the recovery code. */
@Command(
    name = "restore",
    description = {
      "Make an operator key on this machine. Reads the recovery code from the terminal or standard input.",
      "The key is written where commands look for one, or to --operator-key."
    })
final class OperatorRestoreCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    OperatorRestore restore = OperatorRestore.begin(policy.node, spec.commandLine().getErr());
    requireReplaceable(policy.node.operator.file());
    restore.requireMajority();
    OperatorRestore.Restored restored = restore.enrollKey();
    spec.commandLine()
        .getOut()
        .println(
            policy.json
                ? Json.document(
                    Json.MAPPER
                        .createObjectNode()
                        .put("operator", restored.name())
                        .put("key_file", restored.file().toString()))
                : restored.text());
    return 0;
  }

  /** Only a key that this mesh has revoked is overwritten. */
  private void requireReplaceable(Path file) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    Identity old = Identity.load(file);
    try (PolicyView view = policy.openExcerpt()) {
      if (view.find(EnrollmentKind.REVOKED.key(old.nodeId())).isEmpty()) {
        throw new ConfigException(
            "the code is right, but %s is %s; for a further key, name a new file with --operator-key"
                .formatted(
                    file,
                    view.find(EnrollmentKind.OPERATOR.key(old.nodeId())).isPresent()
                        ? "an operator's key already"
                        : "a key of another mesh"));
      }
    }
  }
}
