// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.SiteTotals;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome site ls}: one line for each site. It calls no site. */
@Command(name = "ls", description = "List the sites with their living nodes, the worst first.")
final class SiteListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodeOption node = new NodeOption();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Option(
      names = "--filter",
      paramLabel = "TEXT",
      description = "Only the sites with this text in their name.")
  String filter = "";

  @Mixin PageOption page = new PageOption();

  @Override
  public Integer call() {
    GetOverviewResponse overview;
    try (NodeClient client = node.connect()) {
      // A page beyond the last has only the answering node.
      overview =
          client
              .admin()
              .getOverview(
                  GetOverviewRequest.newBuilder()
                      .setPage(NodeQuery.newBuilder().setOffset(Integer.MAX_VALUE))
                      .build());
    }
    if (!overview.hasTotals()) {
      throw new ConfigException("the node runs release 0.4 or older; use `rhizome node ls`");
    }
    List<SiteTotals> sites =
        overview.getTotals().getSitesList().stream()
            .filter(site -> site.getSite().contains(filter))
            .sorted(
                Comparator.comparingDouble(
                        (SiteTotals site) -> (double) site.getAlive() / site.getNodes())
                    .thenComparing(SiteTotals::getSite, new NaturalOrder()))
            .toList();
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.putArray("sites")
          .addAll((page.isSet() ? page.select(sites) : sites).stream().map(Json::of).toList());
      out.println(Json.document(root));
      return 0;
    }
    Table table = new Table("SITE", "STATE", "NODES ALIVE");
    for (SiteTotals site : page.select(sites)) {
      table.row(
          site.getSite(),
          site.getAlive() == 0 ? "away" : site.getAlive() < site.getNodes() ? "degraded" : "whole",
          site.getAlive() + " of " + site.getNodes());
    }
    table.print(out);
    if (sites.isEmpty() && !filter.isEmpty()) {
      out.println("no site has '%s' in its name; --filter takes plain text".formatted(filter));
    }
    page.printFooter(out, sites.size(), PageOption.ROWS);
    return 0;
  }
}
