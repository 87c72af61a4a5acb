// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.ReportGap;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome mesh events}: prints the events of the mesh. */
@Command(
    name = "events",
    description = "Show what happened in the mesh, by default in the last 24 hours.")
public final class EventsCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);
  private static final int MAX_LIMIT = 5_000;

  @Spec CommandSpec spec = CommandSpec.create();

  @Mixin NodeChoice node = NodeChoice.ofAny();

  @Mixin HistoryOptions history = new HistoryOptions();

  @Option(
      names = "--kind",
      paramLabel = "KIND",
      description = "Only kinds that start with this, such as site or node-died.")
  String kind = "";

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Show the newest N events (default: 200).")
  int limit = 200;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw new ConfigException("--limit must be from 1 to %d, not %d".formatted(MAX_LIMIT, limit));
    }
    ZonedDateTime now = ZonedDateTime.now(ZoneId.systemDefault());
    EventQuery.Builder query =
        EventQuery.newBuilder()
            .setFromMillis(history.fromMillis(now))
            .setToMillis(history.toMillis(now))
            .setKind(kind)
            .setLimit(limit);
    Optional.ofNullable(history.site).ifPresent(query::setSite);
    Optional.ofNullable(history.region).ifPresent(query::setRegion);
    try (NodeClient client = node.connect()) {
      EventAnswer answer = client.reports().listEvents(query.build());
      PrintWriter out = spec.commandLine().getOut();
      if (json) {
        out.println(Json.document(Json.of(answer)));
      } else {
        print(answer, now.getZone(), out);
      }
      return 0;
    }
  }

  private static void print(EventAnswer answer, ZoneId zone, PrintWriter out) {
    if (answer.getTruncated()) {
      out.println(
          "older events are left out; raise --limit, or narrow with --kind, --site or --until");
    }
    Table table = new Table("TIME (" + zone.getId() + ")", "KIND", "SITE", "SEEN BY", "EVENT");
    for (MeshEvent event : answer.getEventsList()) {
      table.row(
          TIME.format(Instant.ofEpochMilli(event.getTimeMillis()).atZone(zone)),
          event.getKind(),
          event.getSite(),
          event.getObserver(),
          event.getText());
    }
    if (answer.getEventsCount() == 0) {
      out.println("no events in this time");
    } else {
      table.print(out);
    }
    for (ReportGap gap : answer.getMissingList()) {
      out.println(
          "missing: "
              + (gap.getRegion().isEmpty() ? "sites without a region" : "region " + gap.getRegion())
              + ": "
              + gap.getReason());
    }
    answer.getEventsList().stream()
        .filter(event -> event.getKind().matches("node-died|site-away|site-cut-off"))
        .findFirst()
        .map(event ->
            ReportText.minute(event.getTimeMillis() - ReportText.MINUTE_MILLIS, zone)
                .replace(' ', 'T'))
        .ifPresent(since ->
            out.printf(
                "%nTo see which requests failed: rhizome status --mesh --since %s%n", since));
  }
}
