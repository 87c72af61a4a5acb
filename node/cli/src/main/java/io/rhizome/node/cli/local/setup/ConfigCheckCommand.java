// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.InitialEnrollments;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome config check}: validates the file, environment, flags and identity files. Does not
 * check that the ports are free.
 */
@Command(
    name = "check",
    description =
        "Validate a node's configuration. Lists all problems and exits 1 if there are any.")
final class ConfigCheckCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin ConfigFile file = new ConfigFile();

  @Override
  public Integer call() throws IOException {
    ConfigReport report = file.read();
    PrintWriter out = spec.commandLine().getOut();
    List<String> problems = new ArrayList<>(report.problems());
    if (problems.isEmpty()) {
      identityProblem(report.read()).ifPresent(problems::add);
    }
    problems.forEach(out::println);
    report.warnings().forEach(warning -> out.println("warning: " + warning));
    int count = problems.size();
    out.println(count == 0 ? "good" : count == 1 ? "1 problem" : count + " problems");
    return count == 0 ? 0 : ExitStatus.FAILED;
  }

  /** Returns the error that loading the initial enrollments would cause, if any. Writes nothing. */
  private static Optional<String> identityProblem(NodeConfig config) {
    try {
      DiskSeal seal = NodeSealing.key(config, System.getenv());
      StateDirectory policy = NodeSealing.inspectFiles(config.data(), seal).in("policy");
      var _ =
          InitialEnrollments.load(
              new EnrollmentFile(policy),
              PolicyCopyFile.copyIn(policy),
              config.identity().roster(),
              config.identity().meshKey(),
              seal);
      return Optional.empty();
    } catch (IllegalArgumentException | ConfigException | IOException | UncheckedIOException e) {
      return Optional.of(ErrorText.of(e));
    }
  }
}
