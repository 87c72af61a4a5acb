// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome upgrade undo}: takes the upgraded nodes back. */
@Command(
    name = "undo",
    description =
        "Stop the upgrade, and take each upgraded node back to the release before, which is on its disk. Nodes take turns.")
final class UndoCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();

  @Option(names = "--no-wait", description = "End once the nodes have been told.")
  boolean noWait;

  @Override
  public Integer call() throws IOException, InterruptedException {
    long version;
    try (PolicyView view = policy.openExcerpt()) {
      if (UpgradeStep.isFinished(view.snapshot())) {
        throw new ConfigException(UpgradeStep.FINISHED);
      }
      Resource current =
          view.find(UpgradeStepCommand.UPGRADE)
              .orElseThrow(() ->
                  new ConfigException(
                      "policy has no Upgrade to undo, as after an upgrade by hand; install the earlier release by hand, one node at a time, or run `rhizome upgrade PACKAGE --downgrade-from VERSION` with the package of the earlier release and the version that the nodes run now, such as 0.7.0"));
      ObjectNode fields = CanonicalJson.read(current.body()).deepCopy();
      version = view.snapshot().version();
      if (!UpgradeStep.isUndo(view.snapshot())) {
        UpgradeStepCommand.asNewAttempt(fields, view)
            .put(
                "release", UpgradeStep.numberOf(fields.path("release").asText()) + UpgradeStep.UNDO)
            .put("verdict", "stop");
        ResourceDocument undo = UpgradeStepCommand.document(UpgradeStepCommand.UPGRADE, fields);
        version = view.propose(List.of(PlannedChange.of(undo, view.snapshot()).change()));
      }
    }
    UpgradeWatch watch = new UpgradeWatch(policy.node, spec.commandLine(), policy.json);
    return noWait ? watch.show() : watch.followUndo(version);
  }
}
