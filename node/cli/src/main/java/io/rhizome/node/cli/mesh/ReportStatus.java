// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The part of {@code rhizome status} that shows the reports of a site, a region or the mesh. */
final class ReportStatus {
  @Option(
      names = "--mesh",
      description = "Show the requests of the whole mesh, by default of the last five minutes.")
  boolean mesh;

  @Mixin HistoryOptions history = new HistoryOptions();

  @Option(
      names = "--every",
      paramLabel = "DURATION",
      description = "Add a line for each step of this length, such as 10m.")
  @Nullable String every;

  @Option(names = "--model", paramLabel = "NAME", description = "Only the requests for this model.")
  String model = "";

  @Option(
      names = "--by",
      paramLabel = "COLUMNS",
      split = ",",
      description = "Show only the use by key or by tenant. Add model to split it: key,model.")
  List<UseTable.Column> by = List.of();

  @Option(names = "--tenant", paramLabel = "NAME", description = "Only the use of this tenant.")
  String tenant = "";

  @Option(names = "--csv", description = "Print the use as CSV, by default by key.")
  boolean csv;

  /** True if the user asked for reports, and not for the status of one node. */
  boolean isWanted() {
    return mesh || history.isSet() || every != null || !model.isEmpty() || wantsOnlyUse();
  }

  /** True if the user asked for the use of keys or tenants, and for nothing else. */
  boolean wantsOnlyUse() {
    return !by.isEmpty() || !tenant.isEmpty() || csv;
  }

  void print(NodeClient client, boolean json, PrintWriter out, PrintWriter err) {
    if (json && csv) {
      throw new ConfigException("--csv and --json are two formats; leave one out");
    }
    ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
    ReportQuery.Builder query =
        ReportQuery.newBuilder()
            .setFromMillis(history.fromMillis(now))
            .setToMillis(history.toMillis(now))
            .setModel(model)
            .setTenant(tenant)
            .setByKey(wantsOnlyUse())
            .setBySite(!wantsOnlyUse())
            .setLive(true);
    Optional.ofNullable(history.site).ifPresent(query::setSite);
    Optional.ofNullable(history.region).ifPresent(query::setRegion);
    int stepMinutes = stepMinutes();
    ReportTables tables = new ReportTables(csv ? err : out, now.getZone());
    if (!json && !wantsOnlyUse()) {
      printAll(client, query, stepMinutes, tables);
      return;
    }
    ReportAnswer answer = read(client, query.setStepMinutes(stepMinutes));
    if (wantsOnlyUse() && answer.getTotal().getModelsCount() > 0) {
      throw new ConfigException(
          "the node at %s runs release 0.6, which does not count by key; name an upgraded one with --node"
              .formatted(client.name()));
    }
    if (json) {
      out.println(Json.document(Json.of(answer)));
      return;
    } else if (csv) {
      useTable().printCsv(answer, out);
    } else {
      tables.printTitle(title(query), answer);
      useTable().print(answer, stepMinutes > 0, now.getZone(), out);
    }
    tables.printGaps(answer);
  }

  /** The answer for one model also has the sums that may contain it, which must show as such. */
  private UseTable useTable() {
    Set<UseTable.Column> columns = EnumSet.copyOf(by.isEmpty() ? List.of(UseTable.Column.KEY) : by);
    if (!model.isEmpty()) {
      columns.add(UseTable.Column.MODEL);
    }
    return new UseTable(columns);
  }

  private void printAll(
      NodeClient client, ReportQuery.Builder query, int stepMinutes, ReportTables tables) {
    ReportAnswer sums = read(client, query);
    tables.printSums(title(query), sums);
    query.setFromMillis(sums.getFromMillis());
    if (sums.getTotal().getModelsCount() > 0) {
      ReportAnswer keys = read(client, query.clone().setBySite(false).setByKey(true));
      if (keys.getTotal().getKeysList().stream().anyMatch(key -> !key.getId().isEmpty())) {
        useTable().print(keys, false, tables.zone(), tables.out());
      }
    }
    if (ReportSum.allModels(sums.getTotal()).getFailedCount() > 0) {
      tables.printFailures(read(client, query.setStepMinutes(1)));
    }
    if (stepMinutes > 0) {
      tables.printSteps(read(client, query.setBySite(false).setStepMinutes(stepMinutes)));
    }
    tables.printGaps(sums);
  }

  private static String title(ReportQuery.Builder query) {
    if (query.hasSite()) {
      return "site " + query.getSite();
    }
    return query.hasRegion() ? "region " + query.getRegion() : "mesh";
  }

  private static ReportAnswer read(NodeClient client, ReportQuery.Builder query) {
    return client.reports().getReports(query.build());
  }

  private int stepMinutes() {
    if (every == null) {
      return 0;
    }
    return Durations.parse(every)
        .filter(step -> step.equals(Duration.ofMinutes(step.toMinutes())) && step.toDays() <= 7)
        .map(step -> (int) step.toMinutes())
        .orElseThrow(() ->
            new ConfigException(
                "--every must be whole minutes up to 7d, such as 10m, not '" + every + "'"));
  }
}
