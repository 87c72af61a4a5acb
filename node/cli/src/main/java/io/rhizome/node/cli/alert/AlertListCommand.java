// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.alert;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ListAlertsRequest;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.SilenceInfo;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome alert ls}: prints the open alerts of the mesh and its silences. */
@Command(name = "ls", description = "List the open alerts of the mesh, and its silences.")
final class AlertListCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeChoice node = NodeChoice.ofAny();

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    ListAlertsResponse list;
    try (NodeClient client = node.connect()) {
      list = client.alerts().listAlerts(ListAlertsRequest.getDefaultInstance());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(Json.of(list)));
      return 0;
    }
    printAlerts(list, out);
    printSilences(list, out);
    PrintWriter err = spec.commandLine().getErr();
    if (list.getReceiversCount() == 0) {
      err.println(
          "nobody is told of alerts; apply a Receiver, as `rhizome policy schema Receiver` describes");
    }
    if (list.getMissingCount() > 0) {
      err.println(
          "warning: the list may be incomplete; no answer from "
              + String.join(", ", list.getMissingList()));
    }
    return 0;
  }

  private static void printAlerts(ListAlertsResponse list, PrintWriter out) {
    if (list.getAlertsCount() == 0) {
      out.println("no alert is open");
      return;
    }
    Table table =
        new Table("ALERT", "KIND", "SUBJECT", "SITE", "STATE", "SINCE", "RECEIVERS", "SUMMARY");
    for (AlertInfo alert : list.getAlertsList()) {
      String state = alert.getFiring() ? "firing" : "pending";
      table.row(
          alert.getRule(),
          alert.getProblem().getKind(),
          alert.getProblem().getSubject(),
          alert.getProblem().getSite(),
          alert.getSilencedBy().isEmpty() ? state : "silenced",
          time(alert.getSinceMillis()),
          alert.getReceiversList().stream()
              .map(name -> alert.getDeliveredToList().contains(name) ? name : name + " (not told)")
              .collect(Collectors.joining(", ")),
          alert.getProblem().getSummary());
    }
    table.print(out);
  }

  private static void printSilences(ListAlertsResponse list, PrintWriter out) {
    if (list.getSilencesCount() > 0) {
      Table table = new Table("SILENCE", "ALERT", "SUBJECT", "SITE", "UNTIL", "REASON");
      for (SilenceInfo silence : list.getSilencesList()) {
        table.row(
            silence.getName(),
            silence.getAlert(),
            silence.getSubject(),
            silence.getSite(),
            time(silence.getUntilMillis()),
            silence.getReason());
      }
      out.println();
      table.print(out);
    }
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
