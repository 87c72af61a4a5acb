// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome model ls}: the models that one node knows of, and where they are. */
@Command(name = "ls", description = "List the models in the mesh and the nodes that hold them.")
final class ModelListCommand implements Callable<Integer> {
  private static final int SHORT_DIGEST = 12;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    try (NodeClient client = node.connect()) {
      ListModelsResponse models = client.admin().listModels(ListModelsRequest.getDefaultInstance());
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(Json.document(Json.of(models)));
        return 0;
      }
      SortedMap<String, String> names = new TreeMap<>();
      SortedMap<String, Set<String>> evicted = new TreeMap<>();
      for (NodeInfo info : client.nodes()) {
        names.put(info.getNodeId(), NodeChoice.name(info));
        for (ModelHeld held : info.getModelsList()) {
          if (held.getState().equals("EVICTED")) {
            evicted
                .computeIfAbsent(held.getManifestId(), id -> new TreeSet<>())
                .add(info.getNodeId());
          }
        }
      }

      boolean anyAbsent =
          models.getModelsList().stream().anyMatch(model -> model.getAbsentOnCount() > 0);
      List<String> columns =
          List.of(
              "MODEL",
              "VERSION",
              "MANIFEST",
              "READY ON",
              "EVICTED ON",
              "STORED ON",
              "ABSENT HOLDERS");
      int shown = columns.size() - (anyAbsent ? 0 : 1);
      Table table = new Table(columns.subList(0, shown).toArray(String[]::new));
      for (ModelInfo model : models.getModelsList()) {
        String id = model.getManifestId();
        Map<Boolean, List<String>> stored =
            model.getStoredOnList().stream()
                .collect(Collectors.partitioningBy(evicted.getOrDefault(id, Set.of())::contains));
        List<String> cells =
            List.of(
                model.getName(),
                Long.toString(model.getVersion()),
                id.substring(0, Math.min(SHORT_DIGEST, id.length())),
                model.getReadyOnCount() + model.getStoredOnCount() == 0
                    ? "(down)"
                    : names(model.getReadyOnList(), names),
                names(stored.getOrDefault(true, List.of()), names),
                names(stored.getOrDefault(false, List.of()), names),
                names(model.getAbsentOnList(), names));
        table.row(cells.subList(0, shown).toArray(String[]::new));
      }
      table.print(out);
      return 0;
    }
  }

  private static String names(List<String> ids, SortedMap<String, String> names) {
    return ids.stream()
        .map(id -> names.getOrDefault(id, NodeChoice.shortId(id)))
        .sorted()
        .collect(Collectors.joining(" "));
  }
}
