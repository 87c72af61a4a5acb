// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.base.text.SiteStates;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.PageOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.SiteDetails;
import io.rhizome.v1.SiteTotals;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome site ls}: one line for each site. It calls none across a metered link. */
@Command(
    name = "ls",
    description =
        "List the sites with their last contact, releases, models, data and problems, the worst first.")
final class SiteListCommand implements Callable<Integer> {
  private static final int MAX_NAMES = 3;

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
    ListProblemsResponse problems;
    try (NodeClient client = node.connect()) {
      // A page beyond the last has only the answering node.
      overview =
          client
              .admin()
              .getOverview(
                  GetOverviewRequest.newBuilder()
                      .setSiteDetails(true)
                      .setPage(NodeQuery.newBuilder().setOffset(Integer.MAX_VALUE))
                      .build());
      problems = client.problems(ListProblemsRequest.getDefaultInstance());
    }
    Map<String, List<String>> kinds =
        problems.getProblemsList().stream()
            .collect(
                Collectors.groupingBy(
                    ProblemInfo::getSite,
                    Collectors.mapping(ProblemInfo::getKind, Collectors.toList())));
    Function<SiteTotals, List<String>> kindsAt =
        site -> kinds.getOrDefault(site.getSite(), List.of()).stream().distinct().toList();
    List<SiteTotals> sites =
        overview.getTotals().getSitesList().stream()
            .filter(site -> site.getSite().contains(filter))
            .sorted(
                Comparator.comparingDouble((SiteTotals site) ->
                        (double) site.getDetails().getPresent() / site.getNodes())
                    .thenComparing(site -> kindsAt.apply(site).isEmpty())
                    .thenComparing(SiteTotals::getSite, new NaturalOrder()))
            .toList();
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      ObjectNode root = Json.MAPPER.createObjectNode();
      root.putArray("sites")
          .addAll(
              (page.isSet() ? page.select(sites) : sites)
                  .stream()
                      .map(site ->
                          Json.of(site)
                              .<ObjectNode>set(
                                  "problems", Json.MAPPER.valueToTree(kindsAt.apply(site))))
                      .toList());
      out.println(Json.document(root));
      return 0;
    }
    Table table =
        new Table(
            "SITE",
            "STATE",
            "NODES ALIVE",
            "LAST CONTACT",
            "RELEASE",
            "MODELS",
            "DATA THIS MONTH",
            "PROBLEMS");
    for (SiteTotals site : page.select(sites)) {
      SiteDetails details = site.getDetails();
      int present = details.getPresent();
      table.row(
          site.getSite(),
          SiteStates.of(present, site.getNodes()),
          present + " of " + site.getNodes(),
          present > 0 ? "now" : describeLastContact(details),
          String.join(", ", details.getReleasesList()),
          describeModels(details),
          describeData(details),
          Names.some(kindsAt.apply(site), MAX_NAMES));
    }
    table.print(out);
    if (problems.getMissingCount() > 0) {
      spec.commandLine()
          .getErr()
          .println("problems are unknown for " + Names.some(problems.getMissingList(), MAX_NAMES));
    }
    if (sites.isEmpty() && !filter.isEmpty()) {
      out.println("no site has '%s' in its name; --filter takes plain text".formatted(filter));
    }
    page.printFooter(out, sites.size(), PageOption.ROWS);
    return 0;
  }

  private static String describeLastContact(SiteDetails site) {
    long seen = site.getLastSeenMillis();
    return seen == 0 ? "" : Instant.ofEpochMilli(seen).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  private static String describeModels(SiteDetails site) {
    String first = site.getModelsList().stream().limit(MAX_NAMES).collect(Collectors.joining(", "));
    int more = site.getModelVersions() - MAX_NAMES;
    return more > 0 ? first + " and " + more + " more" : first;
  }

  private static String describeData(SiteDetails site) {
    if (site.getMonthBytes() < 0) {
      return "";
    }
    String cap = site.getMonthlyCapBytes() < 0 ? "" : " of " + gigabytes(site.getMonthlyCapBytes());
    return gigabytes(site.getMonthBytes()) + cap + " GB";
  }

  private static String gigabytes(long bytes) {
    return BigDecimal.valueOf(bytes, 9)
        .setScale(3, RoundingMode.UP)
        .stripTrailingZeros()
        .toPlainString();
  }
}
