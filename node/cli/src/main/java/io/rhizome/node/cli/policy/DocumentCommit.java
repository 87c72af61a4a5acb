// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.core.fleet.ApplyWarnings;
import io.rhizome.node.core.resources.PlannedChange;
import io.rhizome.node.core.resources.ResourceDocument;
import io.rhizome.node.policy.Change;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;

/**
 * Commits documents atomically, and prints their effects and warnings.
 *
 * @param dryRun true to commit nothing
 * @param force true to commit although a sink with queued results is removed
 */
public record DocumentCommit(CommandLine command, boolean json, boolean dryRun, boolean force) {
  /** Commits those documents that differ from the view's policy. */
  public void run(List<ResourceDocument> documents, PolicyView view) {
    List<PlannedChange> planned =
        documents.stream().map(document -> PlannedChange.of(document, view.snapshot())).toList();
    List<Change> changes =
        planned.stream()
            .filter(change -> change.effect() != PlannedChange.Effect.UNCHANGED)
            .map(PlannedChange::change)
            .toList();
    List<String> warnings =
        new ArrayList<>(ApplyWarnings.of(documents, view.snapshot(), view.fleet()));
    warnings.addAll(BacklogOption.check(view, changes, force || dryRun));
    long version = view.snapshot().version();
    if (!dryRun && !changes.isEmpty()) {
      version = view.propose(changes, force);
    }
    print(planned, version, warnings);
    BacklogOption.warn(warnings, command.getErr());
  }

  private void print(List<PlannedChange> planned, long version, List<String> warnings) {
    PrintWriter out = command.getOut();
    if (json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.put("version", version).put("dry_run", dryRun);
      var resources = root.putArray("resources");
      for (PlannedChange change : planned) {
        resources
            .addObject()
            .put("resource", change.document().key().toString())
            .put("effect", change.effect().text());
      }
      warnings.forEach(warning -> root.withArrayProperty("warnings").add(warning));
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
