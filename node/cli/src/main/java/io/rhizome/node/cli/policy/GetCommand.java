// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome policy ls}: prints policy resources. */
@Command(name = "ls", aliases = "get", description = "Show the resources of the mesh's policy.")
public final class GetCommand implements Callable<Integer> {
  /** Output formats. */
  enum Output {
    TABLE,
    YAML,
    JSON
  }

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "0..1",
      paramLabel = "KIND[/NAME]",
      description = "The kind or resource to show (default: all).")
  @Nullable String wanted;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORM",
      description = "table, yaml or json (default: table).")
  Output output = Output.TABLE;

  @Override
  public Integer call() throws IOException {
    try (PolicyView view = wanted == null ? policy.open() : policy.openFor(wanted)) {
      PolicyNames names = new PolicyNames(view);
      print(resources(view, names), policy.json ? Output.JSON : output, names);
      return 0;
    }
  }

  private List<Resource> resources(PolicyView view, PolicyNames names) {
    if (wanted == null) {
      return List.copyOf(view.snapshot().resources().values());
    }
    if (!wanted.contains("/")) {
      return List.copyOf(view.snapshot().list(PolicyNames.requireKind(wanted)).values());
    }
    return List.of(
        view.find(names.find(wanted))
            .orElseThrow(() ->
                new ConfigException(
                    wanted + " does not exist; list resources with: `rhizome policy ls`")));
  }

  /** Returns true for kinds that {@code apply} accepts, false for the mesh's internal kinds. */
  private static boolean isDeclared(Resource resource) {
    return Kind.of(resource.key().kind()).isPresent();
  }

  private void print(List<Resource> resources, Output form, PolicyNames names) throws IOException {
    PrintWriter out = spec.commandLine().getOut();
    switch (form) {
      case YAML ->
          out.print(
              resources.stream()
                  .filter(resource -> wanted != null || isDeclared(resource))
                  .map(ResourceYaml::print)
                  .collect(Collectors.joining("---\n")));
      case JSON -> out.println(json(resources));
      case TABLE -> {
        Table table = new Table("RESOURCE", "VERSION", "CHANGED", "BY");
        for (Resource resource : resources) {
          table.row(
              names.text(resource.key()),
              Long.toString(resource.version()),
              PolicyLines.formatTime(resource.stampMillis()),
              names.author(resource.author()));
        }
        table.print(out);
      }
    }
  }

  private static Json.Document json(List<Resource> resources) throws IOException {
    var root = Json.MAPPER.createArrayNode();
    for (Resource resource : resources) {
      ObjectNode one = root.addObject();
      one.put("kind", resource.key().kind())
          .put("name", resource.key().name())
          .put("version", resource.version())
          .put("author", resource.author())
          .put("changed_millis", resource.stampMillis());
      one.set("spec", Json.MAPPER.readTree(resource.body()));
    }
    return Json.document(root);
  }
}
