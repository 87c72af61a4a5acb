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
import java.util.Optional;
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

  /** True if the user asked for reports, and not for the status of one node. */
  boolean isWanted() {
    return mesh || history.isSet() || every != null || !model.isEmpty();
  }

  void print(NodeClient client, boolean json, PrintWriter out) {
    ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
    ReportQuery.Builder query =
        ReportQuery.newBuilder()
            .setFromMillis(history.fromMillis(now))
            .setToMillis(history.toMillis(now))
            .setModel(model)
            .setBySite(true)
            .setLive(true);
    Optional.ofNullable(history.site).ifPresent(query::setSite);
    Optional.ofNullable(history.region).ifPresent(query::setRegion);
    int stepMinutes = stepMinutes();
    if (json) {
      out.println(Json.document(Json.of(read(client, query.setStepMinutes(stepMinutes)))));
      return;
    }
    ReportAnswer sums = read(client, query);
    ReportTables tables = new ReportTables(out, now.getZone());
    tables.printSums(
        query.hasSite()
            ? "site " + query.getSite()
            : query.hasRegion() ? "region " + query.getRegion() : "mesh",
        sums);
    query.setFromMillis(sums.getFromMillis());
    if (ReportSum.allModels(sums.getTotal()).getFailedCount() > 0) {
      tables.printFailures(read(client, query.setStepMinutes(1)));
    }
    if (stepMinutes > 0) {
      tables.printSteps(read(client, query.setBySite(false).setStepMinutes(stepMinutes)));
    }
    tables.printGaps(sums);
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
        .orElseThrow(
            () ->
                new ConfigException(
                    "--every must be whole minutes up to 7d, such as 10m, not '" + every + "'"));
  }
}
