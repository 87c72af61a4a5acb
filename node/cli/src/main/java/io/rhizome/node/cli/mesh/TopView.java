// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.NaturalOrder;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.LinkActivity;
import io.rhizome.v1.ModelActivity;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.Report;
import io.rhizome.v1.StatusResponse;
import io.rhizome.v1.TransferActivity;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lays out an overview of the mesh as lines of text. */
final class TopView {
  private static final long STALE_MILLIS = 5_000;

  /** A section's blank line, header, one row, and the count of omitted rows. */
  private static final int MIN_SECTION_ROWS = 4;

  private final List<NodeOverview> nodes;
  private final List<Report> sites;

  /** The order of nodes: by name, or with the highest value first. */
  enum Order {
    NAME,
    REQUESTS,
    LATENCY;

    Order next() {
      return switch (this) {
        case NAME -> REQUESTS;
        case REQUESTS -> LATENCY;
        case LATENCY -> NAME;
      };
    }

    private double sortKey(NodeActivity report) {
      return switch (this) {
        case NAME -> 0;
        case REQUESTS -> report.getServedPerSecond();
        case LATENCY ->
            (double) (report.getStatus().getQueueMicros() + report.getStatus().getServiceMicros());
      };
    }
  }

  private static final class ModelTotals {
    int loaded;
    int stored;
    double requestsPerSecond;
  }

  TopView(GetOverviewResponse overview) {
    sites = overview.getSitesList();
    nodes =
        overview.getNodesList().stream()
            .sorted(Comparator.comparing(NodeOverview::getName, new NaturalOrder()))
            .toList();
  }

  /** Returns the lines for a screen of that height. Shortens the longest sections to fit. */
  List<String> lines(Order order, int rows) {
    List<List<String>> sections =
        Stream.of(nodeTable(order), noticeTable(), siteTable(), modelTable(), linkTable())
            .map(TopView::section)
            .filter(section -> section.size() > 2)
            .toList();
    int limit = sections.stream().mapToInt(List::size).max().orElse(0);
    while (limit > MIN_SECTION_ROWS && height(sections, limit) >= rows) {
      limit--;
    }
    List<String> lines = new ArrayList<>(List.of(summary()));
    for (List<String> section : sections) {
      if (section.size() <= limit) {
        lines.addAll(section);
      } else {
        lines.addAll(section.subList(0, limit - 1));
        lines.add("... and %d more".formatted(section.size() - limit + 1));
      }
    }
    return lines;
  }

  private static int height(List<List<String>> sections, int limit) {
    return sections.stream().mapToInt(section -> Math.min(section.size(), limit)).sum();
  }

  private static List<String> section(Table table) {
    StringWriter text = new StringWriter().append('\n');
    table.print(new PrintWriter(text));
    return text.toString().lines().toList();
  }

  /** Lists the requests that entered each site in the last whole minute and the current one. */
  private Table siteTable() {
    Table table = new Table("SITE, LAST 2 MIN", "REQUESTS", "P50", "P99", "FAILED");
    for (Report site : sites) {
      ModelReport all = ReportSum.allModels(site);
      if (ReportText.requests(all) > 0) {
        table.row(
            site.getSite(),
            Long.toString(ReportText.requests(all)),
            ReportText.p50(all.getLatency()),
            ReportText.p99(all.getLatency()),
            ReportText.reasons(all.getFailedMap()));
      }
    }
    return table;
  }

  private String summary() {
    return "%d of %d nodes up; requests a second: %s served, %s forwarded, %s failed"
        .formatted(
            nodes.stream().filter(node -> NodeChoice.isUp(node.getInfo())).count(),
            nodes.size(),
            total(NodeActivity::getServedPerSecond),
            total(NodeActivity::getForwardedPerSecond),
            total(NodeActivity::getFailedPerSecond));
  }

  private String total(ToDoubleFunction<NodeActivity> rate) {
    return decimal(nodes.stream().map(TopView::report).mapToDouble(rate).sum());
  }

  /** Returns a node's report, or an empty one if the node has stopped answering. */
  private static NodeActivity report(NodeOverview node) {
    boolean stale = !node.getReportError().isEmpty() && node.getReportAgeMillis() > STALE_MILLIS;
    return stale ? NodeActivity.getDefaultInstance() : node.getReport();
  }

  private Table nodeTable(Order order) {
    Table table =
        new Table(
            "NODE", "STATUS", "SITE", "RTT", "LOAD", "WAIT", "RUN", "REQ/S", "ERR/S", "RSS",
            "GPUS");
    nodes.stream()
        .sorted(Comparator.comparingDouble(node -> -order.sortKey(report(node))))
        .map(TopView::nodeRow)
        .forEach(table::row);
    return table;
  }

  private static String[] nodeRow(NodeOverview node) {
    NodeInfo info = node.getInfo();
    NodeActivity report = report(node);
    StatusResponse status = report.getStatus();
    boolean known = report.hasStatus();
    boolean measured = report.getWindowMillis() > 0;
    return new String[] {
      node.getName() + (info.getSelf() ? " *" : ""),
      NodesCommand.status(info),
      node.getSite(),
      known && !info.getSelf() ? millis(info.getRttMicros()) : "",
      known ? status.getInFlight() + "/" + status.getLimit() : "",
      known ? millis(status.getQueueMicros()) : "",
      known ? millis(status.getServiceMicros()) : "",
      measured ? decimal(report.getServedPerSecond()) : "",
      measured ? decimal(report.getFailedPerSecond()) : "",
      known ? (status.getRssBytes() >> 20) + "M" : "",
      status.getGpusList().stream().map(GpuText::of).collect(Collectors.joining("; "))
    };
  }

  private Table noticeTable() {
    Table table = new Table("NODE", "NOTICE");
    for (NodeOverview node : nodes) {
      if (!node.getReportError().isEmpty()) {
        table.row(node.getName(), node.getReportError());
      }
      report(node)
          .getStatus()
          .getWarningsList()
          .forEach(warning -> table.row(node.getName(), warning));
      for (TransferActivity transfer : report(node).getTransfersList()) {
        table.row(
            node.getName(),
            "%s %s:%d, %d of %d MiB"
                .formatted(
                    transfer.getStage().toLowerCase(Locale.ROOT),
                    transfer.getName(),
                    transfer.getVersion(),
                    transfer.getBytesDone() >> 20,
                    transfer.getBytesTotal() >> 20));
      }
    }
    return table;
  }

  private Table modelTable() {
    Map<String, ModelTotals> models = new TreeMap<>();
    for (NodeOverview node : nodes) {
      if (NodeChoice.isUp(node.getInfo())) {
        node.getInfo().getModelsList().forEach(held -> addHolder(models, held, report(node)));
      }
    }
    Table table = new Table("MODEL", "LOADED", "STORED", "REQ/S");
    models.entrySet().stream()
        .sorted(Comparator.comparingDouble(model -> -model.getValue().requestsPerSecond))
        .forEach(model ->
            table.row(
                model.getKey(),
                String.valueOf(model.getValue().loaded),
                String.valueOf(model.getValue().stored),
                decimal(model.getValue().requestsPerSecond)));
    return table;
  }

  private static void addHolder(
      Map<String, ModelTotals> models, ModelHeld held, NodeActivity report) {
    ModelTotals totals =
        models.computeIfAbsent(held.getName() + ":" + held.getVersion(), name -> new ModelTotals());
    if (held.getState().equals("READY")) {
      totals.loaded++;
    } else {
      totals.stored++;
    }
    totals.requestsPerSecond +=
        report.getModelsList().stream()
            .filter(model ->
                model.getName().equals(held.getName()) && model.getVersion() == held.getVersion())
            .mapToDouble(ModelActivity::getRequestsPerSecond)
            .sum();
  }

  private Table linkTable() {
    record Row(String from, LinkActivity link) {}
    Map<String, String> names =
        nodes.stream()
            .collect(Collectors.toMap(node -> node.getInfo().getNodeId(), NodeOverview::getName));
    Table table = new Table("FROM", "TO", "RTT", "REQ/S");
    nodes.stream()
        .flatMap(
            node -> report(node).getLinksList().stream().map(link -> new Row(node.getName(), link)))
        .sorted(Comparator.comparingDouble(row -> -row.link().getRequestsPerSecond()))
        .forEach(row ->
            table.row(
                row.from(),
                names.getOrDefault(row.link().getPeer(), NodeChoice.shortId(row.link().getPeer())),
                millis(row.link().getRttMicros()),
                decimal(row.link().getRequestsPerSecond())));
    return table;
  }

  private static String millis(long micros) {
    return micros < 0 ? "" : decimal(micros / 1000.0) + "ms";
  }

  private static String decimal(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }
}
