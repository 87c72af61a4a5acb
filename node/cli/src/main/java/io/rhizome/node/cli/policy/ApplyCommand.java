// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.options.PluginOption;
import io.rhizome.node.core.resources.ResourceDocument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome apply}: commits declared resources atomically. */
@Command(
    name = "apply",
    description =
        "Commit the resources of a file or directory atomically. Limits: 64 changed "
            + "resources, 32 KiB each, 48 KiB in total.")
public final class ApplyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PluginOption plugins = new PluginOption();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin BacklogOption backlogs = new BacklogOption();

  @Option(
      names = {"-f", "--file"},
      required = true,
      paramLabel = "FILE|DIR",
      description = "YAML documents, or a directory of .yaml and .yml files.")
  Path file = Path.of("");

  @Option(names = "--dry-run", description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    plugins.load();
    List<ResourceDocument> documents = ResourceFiles.read(file);
    try (PolicyView view = policy.openExcerpt()) {
      new DocumentCommit(spec.commandLine(), policy.json, dryRun, backlogs.force)
          .run(documents, view);
      return 0;
    }
  }
}
