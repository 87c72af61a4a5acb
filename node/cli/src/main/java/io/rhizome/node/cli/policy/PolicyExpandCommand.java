// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.core.identity.enrollment.RevokedBody;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.RevocationRoom;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome policy expand}: opens the {@link RevocationRoom}. */
@Command(
    name = "expand",
    description =
        "Stop counting retired nodes and other revoked keys against the size of policy. No node may run release 0.5 afterwards. Safe to rerun.")
final class PolicyExpandCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(names = "--yes", description = "Go on without asking, although nodes do not answer.")
  boolean yes;

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openExcerpt()) {
      long version = view.snapshot().version();
      if (view.find(RevocationRoom.MARK).isEmpty()) {
        requireUpgradedNodes();
        String body = new RevokedBody("no-key", "marks policy as expanded").text();
        version = view.propose(List.of(Change.put(RevocationRoom.MARK, body, Change.ABSENT)));
      }
      CommittedLine.print(
          RevocationRoom.MARK,
          "policy",
          "expanded",
          version,
          policy.json,
          spec.commandLine().getOut());
      return 0;
    }
  }

  private void requireUpgradedNodes() {
    try (NodeClient client = policy.node.connect()) {
      PolicyStatuses all = PolicyStatuses.ask(policy.node, client);
      List<String> silent = new ArrayList<>();
      for (NodeInfo node : all.nodes()) {
        PolicyStatusResponse status = all.answers().get(node.getNodeId());
        if (status == null) {
          silent.add(NodeChoice.name(node));
        } else if (!status.getTakesHandovers()) {
          throw new ConfigException(
              "node %s runs a release before 0.6; upgrade it first"
                  .formatted(NodeChoice.name(node)));
        }
      }
      String doubt =
          "these nodes do not answer, and must run release 0.6 or later: "
              + String.join(", ", silent);
      if (!silent.isEmpty() && !yes && !Terminal.confirms(doubt + "; do they?")) {
        throw new ConfigException(doubt + "; if they do, pass --yes");
      }
    }
  }
}
