// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.Change;
import io.rhizome.node.resources.PlannedChange;
import io.rhizome.node.resources.ResourceDocument;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome apply}: commits declared resources atomically. */
@Command(
    name = "apply",
    description =
        "Commit the resources of a file or directory atomically. Limits: 64 changed "
            + "resources, 32 KiB each, 48 KiB in total.")
public final class ApplyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Option(
      names = {"-f", "--file"},
      required = true,
      paramLabel = "FILE|DIR",
      description = "YAML documents, or a directory of .yaml and .yml files.")
  Path file = Path.of("");

  @Option(names = "--dry-run", description = "Show the changes without applying them.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException {
    List<ResourceDocument> documents = ResourceFiles.read(file);
    try (PolicyView view = policy.open()) {
      List<PlannedChange> planned =
          documents.stream().map(document -> PlannedChange.of(document, view.snapshot())).toList();
      List<Change> changes =
          planned.stream()
              .filter(change -> change.effect() != PlannedChange.Effect.UNCHANGED)
              .map(PlannedChange::change)
              .toList();
      long version = view.snapshot().version();
      if (!dryRun && !changes.isEmpty()) {
        version = view.propose(changes);
      }
      print(planned, version);
      warn(documents, view);
      return 0;
    }
  }

  /** Warns about fields without effect, and about model versions that no node has loaded. */
  private void warn(List<ResourceDocument> documents, PolicyView view) {
    List<NodeInfo> nodes = view.nodes();
    for (ResourceDocument document : documents) {
      List<String> warnings = new ArrayList<>(document.warnings());
      if (!nodes.isEmpty()) {
        warnings.addAll(UnheldVersions.warnings(document, nodes));
      }
      warnings.forEach(warning -> spec.commandLine().getErr().println("warning: " + warning));
    }
  }

  private void print(List<PlannedChange> planned, long version) {
    PrintWriter out = spec.commandLine().getOut();
    if (policy.json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.put("version", version).put("dry_run", dryRun);
      var resources = root.putArray("resources");
      for (PlannedChange change : planned) {
        resources
            .addObject()
            .put("resource", change.document().key().toString())
            .put("effect", change.effect().text());
      }
      out.println(Json.document(root));
      return;
    }
    for (PlannedChange change : planned) {
      out.println(
          change.document().key() + " " + change.effect().text() + (dryRun ? " (dry run)" : ""));
    }
    out.println("policy version " + version);
  }
}
