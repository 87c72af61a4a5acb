// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.UpgradeStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code rhizome upgrade finish}: writes {@link PolicySnapshot#UPGRADE_FINISHED}. */
@Command(
    name = "finish",
    description =
        "End the upgrade from the previous release for good, so that nodes may use the formats of this release. No node can go back afterwards. Safe to rerun.")
final class FinishCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      long version = view.snapshot().version();
      if (!view.snapshot().isUpgradeFinished()) {
        requireDue();
        String body = new RevokedBody("release-0.6", "the upgrade is finished").text();
        version =
            view.propose(List.of(Change.put(PolicySnapshot.UPGRADE_FINISHED, body, Change.ABSENT)));
      }
      CommittedLine.print(
          PolicySnapshot.UPGRADE_FINISHED,
          "the upgrade",
          "finished",
          version,
          policy.json,
          spec.commandLine().getOut());
      return 0;
    }
  }

  private void requireDue() {
    try (NodeClient client = policy.node.connect()) {
      UpgradeStatus status = client.upgrade();
      if (status.getFinish().isEmpty()) {
        throw new ConfigException(
            "the upgrade cannot be finished yet: the node that this command calls runs release 0.6; upgrade it first");
      }
      if (status.getFinish().equals("BLOCKED")) {
        throw new ConfigException(
            "the upgrade cannot be finished yet: " + status.getFinishObstacle());
      }
    }
  }
}
