// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.rollout;

import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.cli.policy.DocumentCommit;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.fleet.RolloutEdits;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** A command that edits the Rollout document of a model and commits it. */
abstract class RolloutStepCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Mixin VectorsOption vectors = new VectorsOption();

  @Parameters(paramLabel = "MODEL", description = "The model's own name.")
  String model = "";

  @Option(names = "--dry-run", description = "Show the document without applying it.")
  boolean dryRun;

  abstract ResourceDocument edit(RolloutEdits edits, PolicyView view);

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      ResourceDocument document =
          edit(new RolloutEdits(model, view.snapshot(), view.rollouts()), view);
      if (!policy.json) {
        spec.commandLine()
            .getOut()
            .print(ResourceYaml.print(document.key(), OptionalLong.empty(), document.body()));
      }
      view.apply(vectors);
      new DocumentCommit(spec.commandLine(), policy.json, dryRun, false)
          .run(List.of(document), view);
      return 0;
    }
  }

  @Command(name = "approve", description = "Let the wave begin that waits for approval.")
  static final class Approve extends RolloutStepCommand {
    @Override
    ResourceDocument edit(RolloutEdits edits, PolicyView view) {
      return edits.approve();
    }
  }

  @Command(
      name = "complete",
      description = "Move all sites to the new version, without further canaries.")
  static final class Complete extends RolloutStepCommand {
    @Override
    ResourceDocument edit(RolloutEdits edits, PolicyView view) {
      return edits.complete(view.fleet());
    }
  }

  @Command(name = "revert", description = "Return all sites to the old version.")
  static final class Revert extends RolloutStepCommand {
    @Override
    ResourceDocument edit(RolloutEdits edits, PolicyView view) {
      return edits.revert();
    }
  }
}
