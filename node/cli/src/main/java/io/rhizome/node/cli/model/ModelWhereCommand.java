// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.EngineModels;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome model where}: lists a model's holders. Exits 1 if there are none. */
@Command(name = "where", description = "List the nodes that serve or store a model.")
public final class ModelWhereCommand implements Callable<Integer> {
  private static final int SHORT_DIGEST = 12;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Option(
      names = {"--version", "--model-version"},
      paramLabel = "N",
      description = "The model version (default: all).")
  long version;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Mixin PageOption page = new PageOption();

  private record Place(NodeInfo node, ModelHeld held) {}

  @Override
  public Integer call() {
    String name = ModelNaming.meshName(model);
    List<Place> places = new ArrayList<>();
    try (NodeClient client = node.connect()) {
      for (NodeInfo info : client.nodes()) {
        for (ModelHeld held : info.getModelsList()) {
          if (held.getName().equals(name) && (version == 0 || held.getVersion() == version)) {
            places.add(new Place(info, held));
          }
        }
      }
    }
    places.sort(
        Comparator.comparingLong((Place place) -> -place.held().getVersion())
            .thenComparing(place -> NodeChoice.name(place.node())));
    print(places, spec.commandLine().getOut());
    return places.isEmpty() ? ExitStatus.FAILED : 0;
  }

  private void print(List<Place> places, PrintWriter out) {
    if (json) {
      out.println(Json.document(tree(page.isSet() ? page.select(worstFirst(places)) : places)));
      return;
    }
    if (places.isEmpty()) {
      out.println("no known node holds " + model);
      return;
    }
    boolean ofEngines = places.stream().map(Place::held).allMatch(EngineModels::includes);
    List<Place> shown = page.select(worstFirst(places));
    (ofEngines ? engineTable(shown) : fileTable(shown)).print(out);
    page.printFooter(out, places.size(), PageOption.ROWS);
  }

  /** Moves the copies that do not serve to the front, unless all fit on one page. */
  private static List<Place> worstFirst(List<Place> places) {
    return places.size() <= PageOption.ROWS
        ? places
        : places.stream()
            .sorted(
                Comparator.comparing(place ->
                    NodeChoice.isUp(place.node()) && place.held().getState().equals("READY")))
            .toList();
  }

  private static Table engineTable(List<Place> places) {
    Table table = new Table("NODE", "STATUS", "STATE", "API");
    for (Place place : places) {
      table.row(
          NodeChoice.name(place.node()),
          place.node().getStatus().toLowerCase(Locale.ROOT),
          EngineModels.state(place.held()),
          place.node().getApiAddress());
    }
    return table;
  }

  private static Table fileTable(List<Place> places) {
    Table table = new Table("NODE", "STATUS", "VERSION", "MANIFEST", "STATE", "API");
    for (Place place : places) {
      String id = place.held().getManifestId();
      table.row(
          NodeChoice.name(place.node()),
          place.node().getStatus().toLowerCase(Locale.ROOT),
          Long.toString(place.held().getVersion()),
          id.substring(0, Math.min(SHORT_DIGEST, id.length())),
          place.held().getState().toLowerCase(Locale.ROOT),
          place.node().getApiAddress());
    }
    return table;
  }

  private static ObjectNode tree(List<Place> places) {
    ObjectNode root = Json.MAPPER.createObjectNode();
    ArrayNode holders = root.putArray("holders");
    for (Place place : places) {
      ObjectNode holder = Json.of(place.held());
      holder.put("node_id", place.node().getNodeId());
      holder.put("node", NodeChoice.name(place.node()));
      holder.put("status", place.node().getStatus());
      holder.put("api_address", place.node().getApiAddress());
      holders.add(holder);
    }
    return root;
  }
}
