// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Resource;
import io.rhizome.text.ConfigException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome site rm}: deletes the tokens of a site, and retires its nodes. */
@Command(
    name = "rm",
    description = {
      "Remove a site for good: delete its tokens, and retire each of its nodes, as `node retire` does.",
      "Its documents stay. A site that has most of the votes is refused."
    })
final class SiteRemoveCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "SITE", description = "The site's name.")
  String site = "";

  @Option(
      names = "--force",
      description = "Go on although models, jobs or queued results would be lost.")
  boolean force;

  @Override
  public Integer call() throws Exception {
    List<String> nodes;
    try (PolicyView view = policy.open()) {
      nodes = SiteCommand.nodesAt(site, view);
      refuseMajority(nodes, view.voters());
      Set<Resource> tokens = SiteCommand.tokensFor(site, view).keySet();
      if (nodes.isEmpty() && tokens.isEmpty()) {
        throw new ConfigException(
            "the site '%s' has no node and no token; see: `rhizome site ls`".formatted(site));
      }
      // The tokens go first, so that no machine joins meanwhile.
      for (Resource token : tokens) {
        view.propose(List.of(Change.delete(token.key(), token.version())));
        new SiteTokenFiles(policy.node.operator.file(), spec.commandLine().getErr())
            .delete(token.key().name());
        spec.commandLine().getErr().println("deleted the token " + token.key().name());
      }
    }
    for (String node : nodes) {
      RetireCommand retire = new RetireCommand();
      retire.spec = spec;
      retire.policy = policy;
      retire.name = node;
      retire.force = force;
      retire.withSite = true;
      int status = retire.call();
      if (status != 0) {
        return status;
      }
    }
    return 0;
  }

  /** A mistyped name must not cost a fleet its head office. */
  private void refuseMajority(List<String> nodes, List<String> voters) {
    long votes = voters.stream().filter(nodes::contains).count();
    if (votes > voters.size() / 2) {
      throw new ConfigException(
          "the site '%s' has %d of the %d votes on policy, so nothing was changed; to remove it all the same, run `rhizome node retire` for one node at a time"
              .formatted(site, votes, voters.size()));
    }
  }
}
