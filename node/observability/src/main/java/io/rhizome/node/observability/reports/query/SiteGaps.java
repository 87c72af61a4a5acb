// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.query;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportGap;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Collects what a site's reports lack, as runs of minutes. Minutes are added in rising order. */
final class SiteGaps {
  /** Further gaps of a site are folded into its last one. */
  private static final int MAX_GAPS = 20;

  private static final String NO_REPORT = "no node of the site reported";

  private final String site;
  private final ReportOwners owners;
  private final long firstMinute;
  private final long horizonMinute;
  private final List<ReportGap.Builder> gaps = new ArrayList<>();
  private boolean endsWithoutReport;

  SiteGaps(String site, ReportOwners owners, OptionalLong firstMinute, long horizonMinute) {
    this.site = site;
    this.owners = owners;
    this.horizonMinute = horizonMinute;
    // A site whose reports reach back to the horizon may be older than that.
    long first = firstMinute.orElse(0);
    this.firstMinute = first <= horizonMinute ? 0 : first;
  }

  String name() {
    return site;
  }

  void onReport(Report report) {
    endsWithoutReport = false;
    int missing = report.getExpectedNodeMinutes() - report.getNodeMinutes();
    if (missing > 0) {
      List<String> names = report.getMissingNodesList();
      String reason =
          "%d of %d nodes did not report".formatted(missing, report.getExpectedNodeMinutes());
      add(report.getMinute(), names, reason);
    }
  }

  /** Notes a minute without a report, and returns the number of nodes that should be in it. */
  int onNoReport(long minute) {
    if (minute < firstMinute) {
      return 0;
    }
    endsWithoutReport = minute >= horizonMinute;
    add(
        minute,
        List.of(),
        endsWithoutReport ? NO_REPORT : "the history does not reach back so far");
    return owners.nodesAt(site).size();
  }

  private void add(long minute, List<String> nodes, String reason) {
    long millis = minute * Minutes.MILLIS;
    ReportGap.Builder last = gaps.isEmpty() ? null : gaps.get(gaps.size() - 1);
    boolean continues =
        last != null
            && last.getToMillis() == millis
            && last.getReason().equals(reason)
            && last.getNodesList().equals(nodes);
    if (last == null || (!continues && gaps.size() < MAX_GAPS)) {
      last = gap(site, owners, reason).setFromMillis(millis).addAllNodes(nodes);
      gaps.add(last);
    } else if (!continues) {
      last.clearNodes().setReason("several of these minutes lack reports");
    }
    last.setToMillis(millis + Minutes.MILLIS);
  }

  static ReportGap.Builder gap(String site, ReportOwners owners, String reason) {
    return ReportGap.newBuilder().setSite(site).setRegion(owners.regionOf(site)).setReason(reason);
  }

  List<ReportGap> gaps() {
    if (endsWithoutReport && gaps.get(gaps.size() - 1).getReason().equals(NO_REPORT)) {
      gaps.get(gaps.size() - 1)
          .setReason(whySilent(site, owners, "the site's reports have not arrived yet"));
    }
    return gaps.stream().map(ReportGap.Builder::build).toList();
  }

  /** Returns the reason why a site sends nothing now, or {@code otherwise} if it should. */
  static String whySilent(String site, ReportOwners owners, String otherwise) {
    return owners.nodesAt(site).stream().anyMatch(ReportingNode::present)
        ? otherwise
        : "the site is away";
  }
}
