// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.text.ConfigException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome site rm}: retires the nodes of a site. */
@Command(
    name = "rm",
    description =
        "Remove a site for good: retire each of its nodes, as `node retire` does. Its documents stay.")
final class SiteRemoveCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "SITE", description = "The site's name.")
  String site = "";

  @Option(
      names = "--force",
      description =
          "Go on although models, jobs or queued results would be lost, or copies stay short.")
  boolean force;

  @Override
  public Integer call() throws Exception {
    List<String> nodes;
    try (PolicyView view = policy.openExcerpt()) {
      nodes = SiteCommand.nodesAt(site, view);
    }
    if (nodes.isEmpty()) {
      throw new ConfigException(
          "no node is at the site '%s'; see: rhizome site ls".formatted(site));
    }
    for (String node : nodes) {
      RetireCommand retire = new RetireCommand();
      retire.spec = spec;
      retire.policy = policy;
      retire.name = node;
      retire.force = force;
      int status = retire.call();
      if (status != 0) {
        return status;
      }
    }
    return 0;
  }
}
