// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.cli.policy.ResourceFiles;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome pod apply}: waits for a release's mesh, and applies its policy. */
@Command(name = "apply", description = "Wait until the mesh is founded, then apply documents.")
final class PodApplyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--keys",
      required = true,
      paramLabel = "DIR",
      description = "The mounted Secret, with operator.key and ca.key.")
  Path keys = Path.of("");

  @Option(
      names = "--service",
      required = true,
      paramLabel = "HOST",
      description = "The DNS name of the Service for clients.")
  String service = "";

  @Option(names = "--file", paramLabel = "FILE", description = "The documents (default: none).")
  @Nullable Path file;

  @Override
  public Integer call() throws Exception {
    if (file != null) {
      // Reports a mistake in the documents before the wait.
      var _ = ResourceFiles.read(file);
    }
    try (ReleaseOperator operator =
        ReleaseOperator.open(
            keys, new Endpoint(service, PodDirectory.API_PORT), spec.commandLine())) {
      operator.awaitMesh();
      if (file != null) {
        spec.commandLine().getOut().print(operator.apply(file));
        spec.commandLine().getOut().flush();
      }
    }
    return 0;
  }
}
