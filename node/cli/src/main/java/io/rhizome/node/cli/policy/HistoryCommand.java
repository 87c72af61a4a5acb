// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyRecord;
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

/** {@code rhizome policy history}: prints the changes of one resource. */
@Command(
    name = "history",
    description = "Show a resource's history within the last 1024 policy changes.")
public final class HistoryCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "KIND/NAME", description = "The resource, such as Model/digits.")
  String resource = "";

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = policy.openFor(resource)) {
      PolicyNames names = new PolicyNames(view);
      ResourceKey key = names.find(resource);
      List<PolicyRecord> records =
          view.image().records().stream()
              .filter(record -> record.changes().stream().anyMatch(c -> c.key().equals(key)))
              .toList();
      if (records.isEmpty()) {
        throw new ConfigException(
            names.text(key)
                + " is in none of the last "
                + PolicyLimits.MAX_RECORDS
                + " changes of policy");
      }
      new PolicyLines(records, change -> change.key().equals(key), names)
          .print(policy.json, spec.commandLine().getOut());
      return 0;
    }
  }
}
