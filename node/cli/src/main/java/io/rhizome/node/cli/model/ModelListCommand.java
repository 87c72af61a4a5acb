// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.ListModelsRequest;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelInfo;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collection;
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
public final class ModelListCommand implements Callable<Integer> {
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
      List<ModelInfo> files = new ArrayList<>();
      SortedMap<String, EngineRow> ofEngines = new TreeMap<>();
      for (ModelInfo model : models.getModelsList()) {
        if (EngineResidency.isEngineManifest(model.getManifestId())) {
          ofEngines
              .computeIfAbsent(
                  model.getOwnName().isEmpty() ? model.getName() : model.getOwnName(),
                  name -> new EngineRow())
              .add(model, evicted.getOrDefault(model.getManifestId(), Set.of()));
        } else {
          files.add(model);
        }
      }
      if (models.getModelsCount() == 0) {
        out.println("no models yet; `rhizome engine ls` shows the engines of this node");
      }
      if (!files.isEmpty()) {
        fileTable(files, names, evicted).print(out);
        CurrentVersions.describe(files).forEach(out::println);
      }
      if (!ofEngines.isEmpty()) {
        out.print(files.isEmpty() ? "" : System.lineSeparator());
        engineTable(ofEngines, names).print(out);
      }
      return 0;
    }
  }

  /** The ids of the nodes whose engines have one model. Each engine has its own manifest id. */
  private static final class EngineRow {
    final Set<String> ready = new TreeSet<>();
    final Set<String> idle = new TreeSet<>();
    final Set<String> away = new TreeSet<>();

    void add(ModelInfo model, Set<String> evictedOn) {
      ready.addAll(model.getReadyOnList());
      model.getStoredOnList().forEach(node -> (evictedOn.contains(node) ? idle : away).add(node));
      away.addAll(model.getAbsentOnList());
    }
  }

  private static Table engineTable(
      SortedMap<String, EngineRow> rows, SortedMap<String, String> names) {
    Table table = new Table("MODEL", "READY ON", "IDLE ON", "AWAY ON");
    rows.forEach((model, row) ->
        table.row(
            model,
            row.ready.isEmpty() && row.idle.isEmpty() ? "(down)" : names(row.ready, names),
            names(row.idle, names),
            names(row.away, names)));
    return table;
  }

  private static Table fileTable(
      List<ModelInfo> models,
      SortedMap<String, String> names,
      SortedMap<String, Set<String>> evicted) {
    boolean anyAbsent = models.stream().anyMatch(model -> model.getAbsentOnCount() > 0);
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
    for (ModelInfo model : models) {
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
    return table;
  }

  private static String names(Collection<String> ids, SortedMap<String, String> names) {
    return Table.cell(
        ids.stream().map(id -> names.getOrDefault(id, NodeChoice.shortId(id))).sorted().toList(),
        " ");
  }
}
