// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.cli.options.PluginOption;
import java.io.IOException;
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

  @Mixin FilesOption source = new FilesOption();

  @Option(names = "--dry-run", description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    plugins.load();
    ResourceFiles files = source.read(spec.commandLine().getErr());
    try (PolicyView view = policy.openExcerpt()) {
      view.apply(backlogs.vectors);
      new DocumentCommit(spec.commandLine(), policy.json, dryRun, backlogs.force)
          .run(files.documents(), source.plan(files, view.snapshot()), view);
      return 0;
    }
  }
}
