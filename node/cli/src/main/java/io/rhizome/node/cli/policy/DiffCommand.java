// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.rhizome.node.cli.options.PluginOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.core.resources.PlannedChange;
import io.rhizome.node.core.resources.ResourceDocument;
import io.rhizome.node.core.resources.ResourceYaml;
import io.rhizome.node.policy.Change;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome policy diff}: shows the changes that {@code apply} would make. Exits 1 if there
 * are any.
 */
@Command(
    name = "diff",
    description = "Show the changes that apply would make. Exits 1 if there are any.")
public final class DiffCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PluginOption plugins = new PluginOption();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(
      names = {"-f", "--file"},
      required = true,
      paramLabel = "FILE|DIR",
      description = "YAML documents, or a directory of .yaml and .yml files.")
  Path file = Path.of("");

  @Override
  public Integer call() throws IOException {
    plugins.load();
    List<ResourceDocument> documents = ResourceFiles.read(file);
    try (PolicyView view = policy.openExcerpt()) {
      List<PlannedChange> differing =
          documents.stream()
              .map(document -> PlannedChange.of(document, view.snapshot()))
              .filter(change -> change.effect() != PlannedChange.Effect.UNCHANGED)
              .toList();
      print(differing);
      List<Change> changes = differing.stream().map(PlannedChange::change).toList();
      BacklogOption.warn(BacklogOption.preview(view, changes), spec.commandLine().getErr());
      return differing.isEmpty() ? 0 : ExitStatus.FAILED;
    }
  }

  private void print(List<PlannedChange> differing) {
    PrintWriter out = spec.commandLine().getOut();
    ArrayNode json = Json.MAPPER.createArrayNode();
    for (PlannedChange change : differing) {
      List<String> lines = LineDiff.of(oldLines(change), newLines(change));
      if (policy.json) {
        var entry = json.addObject();
        entry
            .put("resource", change.document().key().toString())
            .put("effect", change.effect().text());
        lines.forEach(entry.putArray("lines")::add);
      } else {
        out.println("# " + change.document().key() + " would be " + change.effect().text());
        lines.forEach(out::println);
      }
    }
    if (policy.json) {
      out.println(Json.document(json));
    }
  }

  private static List<String> oldLines(PlannedChange change) {
    return change
        .old()
        .map(old -> ResourceYaml.print(old.key(), OptionalLong.empty(), old.body()))
        .map(text -> text.lines().toList())
        .orElse(List.of());
  }

  private static List<String> newLines(PlannedChange change) {
    return ResourceYaml.print(
            change.document().key(), OptionalLong.empty(), change.document().body())
        .lines()
        .toList();
  }
}
