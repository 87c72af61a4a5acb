// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.CollectGarbageRequest;
import io.rhizome.v1.CollectGarbageResponse;
import io.rhizome.v1.Garbage;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome model gc}: deletes unreferenced files from a node's model store. */
@Command(
    name = "gc",
    description = {
      "Delete files that no model references from a node's model store.",
      "Models are deleted only with --old-versions; see also `rhizome model rm`."
    })
public final class ModelGarbageCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodesChoice target = new NodesChoice();

  @Option(names = "--dry-run", description = "List the files without deleting them.")
  boolean dryRun;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(
      names = "--old-versions",
      description =
          "Also delete the versions that are neither among a model's newest two, nor pinned, nor named by policy.")
  boolean oldVersions;

  @Option(names = "--everywhere", description = "Act on all nodes.")
  boolean everywhere;

  @Override
  public Integer call() throws Exception {
    var key = target.node.operator.load();
    CollectGarbageRequest request =
        CollectGarbageRequest.newBuilder().setDryRun(dryRun).setOldVersions(oldVersions).build();
    // The output names the nodes only if there are several.
    Map<String, CollectGarbageResponse> answers = new ConcurrentSkipListMap<>();
    NodesChoice.Action collect =
        (client, prefix) -> {
          CollectGarbageResponse found = client.adminWithProof(key).collectGarbage(request);
          answers.put(prefix.replaceFirst(": $", ""), found);
          if (!json) {
            print(found, prefix, client);
          }
          return 0;
        };
    PrintWriter err = spec.commandLine().getErr();
    int status =
        everywhere ? target.everywhere(err, node -> true, collect) : target.onEach(err, collect);
    if (json) {
      ObjectNode byNode = Json.MAPPER.createObjectNode();
      answers.forEach((node, found) -> byNode.set(node, Json.of(found)));
      spec.commandLine().getOut().println(Json.document(byNode.has("") ? byNode.get("") : byNode));
    }
    return status;
  }

  private synchronized void print(CollectGarbageResponse found, String prefix, NodeClient client) {
    PrintWriter out = spec.commandLine().getOut();
    String verb = prefix + (dryRun ? "would delete" : "deleted");
    found
        .getVersionsList()
        .forEach(old ->
            out.println("%s %s version %d".formatted(verb, old.getName(), old.getVersion())));
    if (found.getFilesCount() > 0) {
      Table table = new Table("FILE", "BYTES", "WHY");
      for (Garbage each : found.getFilesList()) {
        String why = each.getKind().toLowerCase(Locale.ROOT);
        table.row(each.getFile(), Long.toString(each.getBytes()), why);
      }
      table.print(out);
    }
    long bytes = found.getFilesList().stream().mapToLong(Garbage::getBytes).sum();
    out.println(
        "%s %d %sfile(s), %d KiB, on %s"
            .formatted(
                verb,
                found.getFilesCount(),
                oldVersions ? "other " : "",
                bytes >> 10,
                client.name()));
  }
}
