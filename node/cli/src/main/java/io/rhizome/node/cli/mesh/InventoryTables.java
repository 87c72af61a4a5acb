// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.BackgroundUse;
import io.rhizome.v1.NodeInventory;
import io.rhizome.v1.NodeOverview;
import io.rhizome.v1.SiteLink;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** The tables of {@code node ls --resources} and {@code node ls --links}. */
final class InventoryTables {
  private static final double GIB = 1 << 30;

  private InventoryTables() {}

  static Table resources(List<NodeOverview> nodes) {
    Table table =
        new Table("NAME", "SITE", "CORES", "FREE MEMORY", "FREE DISK", "POWER", "PRICE/H", "GPUS");
    for (NodeOverview node : nodes) {
      NodeInventory has = node.getReport().getInventory();
      table.row(
          node.getName(),
          node.getSite(),
          node.getReport().hasInventory() ? Integer.toString(has.getCores()) : "",
          share(has.getMemoryFreeBytes(), has.getMemoryTotalBytes()),
          share(has.getDiskFreeBytes(), has.getDiskTotalBytes()),
          has.getWatts() == 0
              ? ""
              : Math.round(has.getWatts()) + " W (" + words(has.getPowerSource()) + ")",
          money(has.getPricePerHour()),
          node.getReport().getStatus().getGpusList().stream()
              .map(gpu -> gpu.getName() + ": " + GpuText.of(gpu))
              .collect(Collectors.joining("; ")));
    }
    return table;
  }

  static Table links(List<NodeOverview> nodes) {
    Table table =
        new Table(
            "NAME",
            "SITE",
            "TO",
            "RTT",
            "PEAK",
            "SENT",
            "RECEIVED",
            "REQUESTS",
            "MONTH",
            "CAP",
            "COST",
            "STATE",
            "CLASS",
            "BACKGROUND",
            "A MONTH",
            "CONSISTS OF");
    for (NodeOverview node : nodes) {
      for (SiteLink link : node.getReport().getInventory().getLinksList()) {
        table.row(
            node.getName(),
            node.getSite(),
            link.getTo(),
            link.getRttMicros() < 0 ? "" : NodesCommand.millis(link.getRttMicros()),
            volume(link.getPeakBytesPerSecond()) + "/s",
            volume(link.getSentBytes()),
            volume(link.getReceivedBytes()),
            Long.toString(link.getRequests()),
            volume(link.getMonthBytes()),
            volume(link.getMonthlyCapBytes()),
            money(link.getMonthCost()),
            words(link.getState()),
            words(link.getLinkClass()),
            total(link, BackgroundUse::getBytesPerSecond, "%.0f B/s"),
            total(link, BackgroundUse::getGbPerMonth, "%.2f GB"),
            kinds(link));
      }
    }
    return table;
  }

  /** The paths from the answering node to its peers. */
  static Table paths(List<NodeOverview> nodes) {
    Table table = new Table("PEER", "PATH FROM HERE", "WHY");
    for (NodeOverview node : nodes) {
      if (!node.getInfo().getPath().isEmpty()) {
        table.row(node.getName(), node.getInfo().getPath(), node.getInfo().getPathReason());
      }
    }
    return table;
  }

  /** Says which nodes the tables lack, and why. */
  static List<String> gaps(List<NodeOverview> nodes, boolean links) {
    List<String> gaps = new ArrayList<>();
    for (NodeOverview node : nodes) {
      if (!node.getReport().hasInventory()) {
        gaps.add("no report from " + node.getName() + ": " + whyMissing(node));
      }
    }
    if (links
        && gaps.isEmpty()
        && nodes.stream().allMatch(node -> node.getReport().getInventory().getLinksCount() == 0)) {
      gaps.add("the table of links is empty: no node reports a link to another site yet");
    }
    return gaps;
  }

  private static String whyMissing(NodeOverview node) {
    if (!NodeChoice.isUp(node.getInfo())) {
      return "the node is away";
    }
    return node.getReportError().isEmpty()
        ? "it has not answered yet; try again"
        : node.getReportError();
  }

  private static String total(SiteLink link, ToDoubleFunction<BackgroundUse> part, String format) {
    double sum = link.getBackgroundList().stream().mapToDouble(part).sum();
    return sum == 0 ? "" : String.format(Locale.ROOT, format, sum);
  }

  /** Lists the kinds of background traffic with their bytes a second, the largest first. */
  private static String kinds(SiteLink link) {
    return link.getBackgroundList().stream()
        .filter(use -> Math.round(use.getBytesPerSecond()) > 0)
        .sorted(Comparator.comparingDouble(BackgroundUse::getBytesPerSecond).reversed())
        .map(use -> use.getKind() + " " + Math.round(use.getBytesPerSecond()))
        .collect(Collectors.joining(", "));
  }

  private static String share(long freeBytes, long totalBytes) {
    return totalBytes == 0
        ? ""
        : String.format(Locale.ROOT, "%.1f of %.1f GiB", freeBytes / GIB, totalBytes / GIB);
  }

  /** Formats traffic in decimal units, as carriers bill it; empty if it is negative. */
  private static String volume(long bytes) {
    if (bytes >= 1_000_000_000) {
      return String.format(Locale.ROOT, "%.1f GB", bytes / 1e9);
    }
    if (bytes >= 1_000_000) {
      return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }
    return bytes < 0 ? "" : String.format(Locale.ROOT, "%.1f kB", bytes / 1e3);
  }

  private static String money(double amount) {
    return amount == 0 ? "" : String.format(Locale.ROOT, "%.2f", amount);
  }

  private static String words(String constant) {
    return constant.toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
