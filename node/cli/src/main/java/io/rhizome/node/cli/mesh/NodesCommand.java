// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.EngineModels;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.members.RightsLabels;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.ListNodesRequest;
import io.rhizome.v1.ListNodesResponse;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.StatusRequest;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome node ls}: the mesh as one node sees it. */
@Command(
    name = "ls",
    description = "List the members of the mesh as one node sees them.",
    footer = {
      "Every enrolled node is listed until `rhizome node retire` removes it.",
      "RTT: round-trip time from that node. LOAD: requests in flight / workers.",
      "A node that can only dial out shows the relay on the way to it, or is marked dial-out.",
      "WAIT: expected queue delay. RUN: typical service time.",
      "RIGHTS: shown if those of some node are limited; see `rhizome node rights`.",
      "GPUS: utilisation and memory of each GPU.",
      "PEAK: the most traffic in one second. MONTH, CAP and COST: the whole link in this month.",
      "BACKGROUND: the node's IP bytes that no client asked for; mean of half an hour.",
      "CONSISTS OF: its kinds, in bytes a second."
    })
public final class NodesCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(names = "--resources", description = "Show cores, memory, disk, power and GPUs.")
  boolean resources;

  @Option(
      names = "--links",
      description =
          "Show the links to other sites, with traffic and cost, and the path to each peer.")
  boolean links;

  @Option(
      names = "--filter",
      paramLabel = "TEXT",
      description =
          "Only the nodes with this text in their name, status, labels or models; or with a label, as in site=berlin.")
  String filter = "";

  @Mixin PageOption page = new PageOption();

  @Override
  public Integer call() {
    try (NodeClient client = node.connect()) {
      if (resources || links) {
        printInventories(client, spec.commandLine().getOut());
        return 0;
      }
      ListNodesRequest.Builder request =
          ListNodesRequest.newBuilder().setWithLoad(true).setWithUnseen(true);
      query().ifPresent(request::setPage);
      ListNodesResponse nodes = client.admin().listNodes(request.build());
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(Json.document(Json.of(nodes)));
        return 0;
      }
      boolean withGpus = nodes.getNodesList().stream().anyMatch(info -> info.getGpusCount() > 0);
      boolean withRights =
          nodes.getNodesList().stream()
              .anyMatch(info -> !RightsLabels.read(info).equals(NodeRights.ALL));
      Table table =
          new Table(
              cells(
                  withGpus ? "GPUS" : null,
                  withRights ? "RIGHTS" : null,
                  List.of(
                      "NAME", "ID", "STATUS", "SITE", "RTT", "API", "LOAD", "WAIT", "RUN",
                      "MODELS")));
      for (NodeInfo info :
          nodes.getTotal() > PageOption.ROWS
              ? nodes.getNodesList()
              : byName(nodes.getNodesList(), NodeChoice::name)) {
        String gpus =
            info.getGpusList().stream().map(GpuText::of).collect(Collectors.joining("; "));
        table.row(
            cells(
                withGpus ? gpus : null,
                withRights ? RightsLabels.read(info).text() : null,
                List.of(
                    NodeChoice.name(info) + (info.getSelf() ? " *" : ""),
                    NodeChoice.shortId(info.getNodeId()),
                    statusWithTime(info),
                    info.getLabelsOrDefault("site", ""),
                    rtt(info),
                    info.getApiAddress(),
                    info.getLimit() == 0 ? "" : info.getInFlight() + "/" + info.getLimit(),
                    info.getLimit() == 0 ? "" : millis(info.getQueueMicros()),
                    info.getLimit() == 0 ? "" : millis(info.getServiceMicros()),
                    info.getModelsList().stream()
                        .map(NodesCommand::held)
                        .collect(Collectors.joining(" ")))));
      }
      table.print(out);
      if (nodes.getTotal() == 0 && nodes.getNodesCount() == 0 && !filter.isEmpty()) {
        out.println(
            "no node matches '%s'; --filter takes plain text, or a label as in site=berlin"
                .formatted(filter));
      }
      page.printFooter(out, nodes.getTotal(), PageOption.ROWS);
      PairedComputerList.print(client.admin().status(StatusRequest.getDefaultInstance()), out);
      return 0;
    }
  }

  /** The page to ask for; empty for the complete list. */
  private Optional<NodeQuery> query() {
    boolean all = json && !page.isSet();
    return all && filter.isEmpty()
        ? Optional.empty()
        : Optional.of(
            NodeQuery.newBuilder()
                .setFilter(filter)
                .setOffset(page.offset(PageOption.ROWS))
                .setLimit(all ? 0 : PageOption.ROWS)
                .build());
  }

  private void printInventories(NodeClient client, PrintWriter out) {
    GetOverviewRequest.Builder request = GetOverviewRequest.newBuilder().setWaitForAll(true);
    query().ifPresent(request::setPage);
    GetOverviewResponse overview = client.admin().getOverview(request.build());
    if (json) {
      out.println(Json.document(Json.of(overview)));
      return;
    }
    List<NodeOverview> nodes = byName(overview.getNodesList(), NodeOverview::getName);
    if (resources) {
      InventoryTables.resources(nodes).print(out);
    }
    if (links) {
      InventoryTables.links(nodes).print(out);
      if (nodes.stream().anyMatch(peer -> !peer.getInfo().getPath().isEmpty())) {
        out.println();
        InventoryTables.paths(nodes).print(out);
      }
    }
    page.printFooter(out, overview.getTotals().getMatching(), PageOption.ROWS);
    InventoryTables.gaps(nodes, links).forEach(spec.commandLine().getErr()::println);
  }

  /** Builds a row, with the optional cells before the last one unless they are null. */
  private static String[] cells(
      @Nullable String gpus, @Nullable String rights, List<String> others) {
    List<String> cells = new ArrayList<>(others);
    if (gpus != null) {
      cells.add(cells.size() - 1, gpus);
    }
    if (rights != null) {
      cells.add(cells.size() - 1, rights);
    }
    return cells.toArray(String[]::new);
  }

  private static <T> List<T> byName(List<T> nodes, Function<T, String> name) {
    return nodes.stream()
        .sorted(Comparator.<T>comparingInt(each -> name.apply(each).length()).thenComparing(name))
        .toList();
  }

  static String status(NodeInfo info) {
    return Stream.of("paused", "drained")
        .filter(label -> info.getStatus().equals("ALIVE") && info.containsLabels(label))
        .findFirst()
        .orElse(info.getStatus().toLowerCase(Locale.ROOT));
  }

  /** The status, with the time when a node that is away was last seen. */
  private static String statusWithTime(NodeInfo info) {
    if (NodeChoice.isUp(info)) {
      return status(info) + (info.getOutOfReach() ? ", out of reach" : "");
    }
    long seen = info.getLastSeenMillis();
    if (seen == 0) {
      return status(info) + (info.getApiAddress().isEmpty() ? ", never seen" : "");
    }
    return status(info)
        + ", last seen "
        + Instant.ofEpochMilli(seen).truncatedTo(ChronoUnit.SECONDS);
  }

  private static String held(ModelHeld held) {
    if (EngineModels.includes(held)) {
      boolean ready = held.getState().equals("READY");
      return EngineModels.name(held) + (ready ? "" : "(" + EngineModels.state(held) + ")");
    }
    String name = held.getName() + ":" + held.getVersion();
    return held.getState().equals("READY")
        ? name
        : name + "(" + held.getState().toLowerCase(Locale.ROOT) + ")";
  }

  private static String rtt(NodeInfo info) {
    long micros = info.getRttMicros();
    String time = info.getSelf() || micros < 0 ? "" : millis(micros);
    if (!info.getVia().isEmpty()) {
      String further = info.getWayCount() > 1 ? " +" + (info.getWayCount() - 1) : "";
      return (time + " via " + info.getVia() + further).trim();
    }
    return info.getRelaysCount() > 0 ? (time + " dial-out").trim() : time;
  }

  static String millis(long micros) {
    return String.format(Locale.ROOT, "%.2f ms", micros / 1000.0);
  }
}
