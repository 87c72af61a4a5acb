// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.rhizome.node.cli.options.PluginOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceYaml;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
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

  @Mixin FilesOption source = new FilesOption();

  @Override
  public Integer call() throws IOException {
    plugins.load();
    ResourceFiles files = source.read(spec.commandLine().getErr());
    try (PolicyView view = policy.openExcerpt()) {
      List<PlannedChange> differing =
          files.documents().stream()
              .map(document -> PlannedChange.of(document, view.snapshot()))
              .filter(change -> change.effect() != PlannedChange.Effect.UNCHANGED)
              .toList();
      ApplySet set = source.plan(files, view.snapshot());
      List<Difference> differences = new ArrayList<>();
      List<Change> changes = new ArrayList<>(set.deletions());
      for (PlannedChange change : differing) {
        ResourceKey key = change.document().key();
        changes.add(change.change());
        differences.add(
            new Difference(
                key,
                change.effect().text(),
                LineDiff.of(
                    change.old().map(old -> lines(key, old.body())).orElse(List.of()),
                    lines(key, change.document().body()))));
      }
      set.pruned()
          .forEach(old ->
              differences.add(
                  new Difference(
                      old.key(), "pruned", LineDiff.of(lines(old.key(), old.body()), List.of()))));
      print(differences);
      BacklogOption.warn(set.warnings(), spec.commandLine().getErr());
      BacklogOption.warn(BacklogOption.preview(view, changes), spec.commandLine().getErr());
      return differences.isEmpty() ? 0 : ExitStatus.FAILED;
    }
  }

  private record Difference(ResourceKey key, String effect, List<String> lines) {}

  private void print(List<Difference> differences) {
    PrintWriter out = spec.commandLine().getOut();
    ArrayNode json = Json.MAPPER.createArrayNode();
    for (Difference each : differences) {
      if (policy.json) {
        var entry =
            json.addObject().put("resource", each.key().toString()).put("effect", each.effect());
        each.lines().forEach(entry.putArray("lines")::add);
      } else {
        out.println("# " + each.key() + " would be " + each.effect());
        each.lines().forEach(out::println);
      }
    }
    if (policy.json) {
      out.println(Json.document(json));
    }
  }

  private static List<String> lines(ResourceKey key, String body) {
    return ResourceYaml.print(key, OptionalLong.empty(), body).lines().toList();
  }
}
