// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.resources.Kind;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome policy schema}: prints the JSON Schema of a resource kind. */
@Command(name = "schema", description = "Print the JSON Schema of a kind of resource.")
public final class SchemaCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      paramLabel = "KIND",
      description =
          "Alert, Receiver, Silence, Model, Pipeline, Placement, Rollout, Route, Tenant, Mesh, Site, Upgrade or UpgradeStep.")
  String kind = "";

  @Override
  public Integer call() {
    spec.commandLine().getOut().print(Kind.parse(kind).schema());
    return 0;
  }
}
