// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome policy rollback}: commits an earlier version of a resource as a new change. */
@Command(name = "rollback", description = "Roll a resource back to an earlier version.")
public final class RollbackCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin BacklogOption backlogs = new BacklogOption();

  @Parameters(paramLabel = "KIND/NAME", description = "The resource, such as Model/digits.")
  String resource = "";

  @Option(
      names = "--to",
      required = true,
      paramLabel = "VERSION",
      description = "The version to restore; see: rhizome policy history KIND/NAME.")
  long to;

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openFor(resource)) {
      ResourceKey key = new PolicyNames(view).find(resource);
      if (RestorePlan.isCredential(key)) {
        throw new ConfigException(
            key + " is a credential, whose earlier versions must stay invalid; create a new one");
      }
      Change then =
          view.image().records().stream()
              .filter(record -> record.version() == to)
              .flatMap(record -> record.changes().stream())
              .filter(change -> change.key().equals(key))
              .findFirst()
              .orElseThrow(() ->
                  new ConfigException(
                      "%s has no version %d in the retained history; see: `rhizome policy history %s`"
                          .formatted(key, to, key)));
      String body = then.body();
      if (body == null) {
        throw new ConfigException(
            key + " was deleted at version " + to + "; use: `rhizome policy rm " + key + "`");
      }
      long version =
          backlogs.commit(
              view, List.of(Change.put(key, body, view.version(key))), spec.commandLine().getErr());
      CommittedLine.print(
          key, "rolled back to " + to, version, policy.json, spec.commandLine().getOut());
      return 0;
    }
  }
}
