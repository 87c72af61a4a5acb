// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.DocumentCommit;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.protocol.Truncation;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model truncate}: commits a Route that permits cuts for each model. */
@Command(
    name = "truncate",
    description = {
      "Let stored models cut texts that are too long, unless a request forbids that.",
      "To take it back: rhizome policy rm Route/" + Truncation.ROUTE_PREFIX + "MODEL"
    })
public final class ModelTruncateCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "1..*",
      paramLabel = "MODEL",
      description = "The name of a model, an alias or a pipeline.")
  List<String> models = List.of();

  @Override
  public Integer call() throws IOException {
    List<ResourceDocument> routes =
        models.stream().distinct().map(ModelTruncateCommand::route).toList();
    try (PolicyView view = policy.openExcerpt()) {
      new DocumentCommit(spec.commandLine(), policy.json, false, false).run(routes, view);
    }
    return 0;
  }

  private static ResourceDocument route(String model) {
    ObjectNode route =
        Json.MAPPER
            .createObjectNode()
            .put("kind", Kind.ROUTE.text())
            .put("name", Truncation.ROUTE_PREFIX + model);
    route.putObject("spec").put("models", model);
    return ResourceYaml.parse("MODEL", route.toString()).get(0);
  }
}
