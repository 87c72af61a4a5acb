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
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome policy rm}: deletes a policy resource. */
@Command(name = "rm", description = "Delete one resource.")
public final class DeleteCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();
  @Mixin BacklogOption backlogs = new BacklogOption();

  @Parameters(paramLabel = "KIND/NAME", description = "The resource, such as Model/digits.")
  String resource = "";

  @Override
  public Integer call() throws IOException {
    delete(
        policy,
        resource,
        resource + " does not exist; list resources with: `rhizome policy ls`",
        spec,
        backlogs);
    return 0;
  }

  /**
   * Deletes a resource and prints the result.
   *
   * @param absent the message of the {@link ConfigException} if the resource does not exist
   */
  public static void delete(PolicyOption policy, String resource, String absent, CommandSpec spec)
      throws IOException {
    delete(policy, resource, absent, spec, new BacklogOption());
  }

  static void delete(
      PolicyOption policy, String resource, String absent, CommandSpec spec, BacklogOption backlogs)
      throws IOException {
    try (PolicyView view = policy.openFor(resource)) {
      ResourceKey key = new PolicyNames(view).find(resource);
      if (view.find(key).isEmpty()) {
        throw new ConfigException(absent);
      }
      long version =
          backlogs.commit(
              view, List.of(Change.delete(key, view.version(key))), spec.commandLine().getErr());
      CommittedLine.print(key, "deleted", version, policy.json, spec.commandLine().getOut());
    }
  }
}
