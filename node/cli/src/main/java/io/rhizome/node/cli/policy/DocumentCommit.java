// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.grpc.StatusRuntimeException;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.fleet.ApplyWarnings;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.text.ConfigException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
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
    run(documents, ApplySet.NONE, view);
  }

  /** Also prunes in the same commit, and records the set. */
  void run(List<ResourceDocument> documents, ApplySet set, PolicyView view) {
    List<PlannedChange> planned =
        documents.stream().map(document -> PlannedChange.of(document, view.snapshot())).toList();
    List<Change> changes =
        planned.stream()
            .filter(change -> change.effect() != PlannedChange.Effect.UNCHANGED)
            .map(PlannedChange::change)
            .collect(Collectors.toCollection(ArrayList::new));
    changes.addAll(set.deletions());
    List<String> warnings =
        new ArrayList<>(ApplyWarnings.of(documents, view.snapshot(), view.fleet()));
    warnings.addAll(BacklogOption.check(view, changes, force || dryRun));
    warnings.addAll(set.warnings());
    long version = view.snapshot().version();
    if (!dryRun && !changes.isEmpty()) {
      version = view.propose(changes, force);
    }
    if (!dryRun && !set.records().isEmpty()) {
      version = record(set, view, warnings).orElse(version);
    }
    Map<ResourceKey, String> effects = new LinkedHashMap<>();
    planned.forEach(change -> effects.put(change.document().key(), change.effect().text()));
    set.pruned().forEach(resource -> effects.put(resource.key(), "pruned"));
    print(effects, version, warnings);
    BacklogOption.warn(warnings, command.getErr());
  }

  /**
   * Commits the records apart, so that they take none of the documents' limits. The next run makes
   * up for a failure.
   */
  private static OptionalLong record(ApplySet set, PolicyView view, List<String> warnings) {
    try {
      return OptionalLong.of(view.propose(set.records(), true));
    } catch (StatusRuntimeException | ConfigException | IllegalArgumentException e) {
      warnings.add("the documents are in force, but not recorded for --prune: " + ErrorText.of(e));
      return OptionalLong.empty();
    }
  }

  private void print(Map<ResourceKey, String> effects, long version, List<String> warnings) {
    PrintWriter out = command.getOut();
    if (json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.put("version", version).put("dry_run", dryRun);
      var resources = root.putArray("resources");
      effects.forEach((key, effect) ->
          resources.addObject().put("resource", key.toString()).put("effect", effect));
      warnings.forEach(warning -> root.withArrayProperty("warnings").add(warning));
      out.println(Json.document(root));
      return;
    }
    effects.forEach(
        (key, effect) -> out.println(key + " " + effect + (dryRun ? " (dry run)" : "")));
    out.println("policy version " + version);
  }
}
