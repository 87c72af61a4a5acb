// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportGap;
import io.rhizome.v1.ReportQuery;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the reports that carry other nodes' problems, at a cost that does not grow with the fleet.
 * A few near sites are asked for this minute. All others are known from their regions' summaries,
 * so that watching sends nothing across a metered link. Thread-safe; does not block.
 */
final class ProblemReports {
  /** An operator waits this long for other sites, and then gets this node's own view. */
  private static final Duration PATIENCE = Duration.ofSeconds(7);

  /** Reports change once a minute, so readers in between need not ask the regions again. */
  private static final Duration REUSE = Duration.ofSeconds(30);

  /** The same if a region's summary has to cross a priced link. */
  private static final Duration PRICED_REUSE = Duration.ofMinutes(10);

  /** A link counts as thin for up to half an hour after a short congestion, and costs no money. */
  private static final Duration THIN_REUSE = Duration.ofMinutes(2);

  /** The most sites that one listing asks. */
  static final int MAX_SITES = 32;

  private static final ReportAnswer LATE = lacking("no answer in time");

  private static final ReportAnswer OTHER_LEAVES =
      lacking("this site does not follow the other priced sites; ask a node outside of them");

  private final MeshReports reports;
  private final String ownSite;
  private final BiPredicate<String, String> isPriced;
  private final NodeRuntime runtime;
  private @Nullable CompletableFuture<ReportAnswer> summary;
  private long summaryNanos;

  ProblemReports(
      MeshReports reports,
      String ownSite,
      BiPredicate<String, String> isPriced,
      NodeRuntime runtime) {
    this.reports = reports;
    this.ownSite = ownSite;
    this.isPriced = isPriced;
    this.runtime = runtime;
  }

  private static ReportAnswer lacking(String reason) {
    return ReportAnswer.newBuilder().addMissing(ReportGap.newBuilder().setReason(reason)).build();
  }

  /** The regions' summaries of all sites. */
  CompletableFuture<ReportAnswer> summary() {
    return summary(REUSE);
  }

  private synchronized CompletableFuture<ReportAnswer> summary(Duration maxAge) {
    long now = runtime.nanos();
    if (summary == null
        || now - summaryNanos >= (LATE.equals(summary.getNow(null)) ? REUSE : maxAge).toNanos()) {
      summary = read(ReportedProblems.query());
      summaryNanos = now;
    }
    return summary;
  }

  /**
   * The newest reports. The answer's gaps are those that last until now.
   *
   * @param onlySite a site to ask whatever its link; empty for the whole mesh
   */
  CompletableFuture<ReportAnswer> newest(String onlySite) {
    ReportOwners owners = reports.owners();
    if (!onlySite.isEmpty() && owners.sites().contains(onlySite)) {
      return live(ReportedProblems.query().setSite(onlySite));
    }
    List<String> near =
        owners.sites().stream().filter(site -> !owners.isMetered(ownSite, site)).toList();
    if (near.size() == owners.sites().size() && near.size() <= MAX_SITES) {
      return live(ReportedProblems.query());
    }
    List<String> asked =
        near.stream().filter(site -> near.size() <= MAX_SITES || site.equals(ownSite)).toList();
    CompletableFuture<ReportAnswer> all =
        summary(reuseAt(ownSite, owners, isPriced)).thenApply(answer -> without(asked, answer));
    if (owners.isLeaf(ownSite)) {
      all = all.thenApply(answer -> answer.toBuilder().mergeFrom(OTHER_LEAVES).build());
    }
    for (String site : asked) {
      all =
          all.thenCombine(
              live(ReportedProblems.query().setSite(site)),
              (sum, part) -> sum.toBuilder().mergeFrom(part).build());
    }
    return all;
  }

  /** Returns the time for which listings at a site reuse the regions' summaries. */
  static Duration reuseAt(String site, ReportOwners owners, BiPredicate<String, String> isPriced) {
    if (mustCross(site, owners, isPriced.and(owners::isMetered))) {
      return PRICED_REUSE;
    }
    return mustCross(site, owners, owners::isMetered) ? THIN_REUSE : REUSE;
  }

  /** Returns whether all keepers of some region lie behind such a link. */
  private static boolean mustCross(
      String site, ReportOwners owners, BiPredicate<String, String> link) {
    return owners.regions().stream()
        .map(owners::keepersOf)
        .filter(keepers -> !keepers.isEmpty())
        .anyMatch(keepers -> keepers.stream().allMatch(keeper -> link.test(site, keeper.site())));
  }

  /** Leaves out some sites. Summaries lag, so a site is a gap only if it has no report at all. */
  private static ReportAnswer without(List<String> sites, ReportAnswer answer) {
    ReportAnswer.Builder rest = ReportAnswer.newBuilder();
    Set<String> known = new HashSet<>(sites);
    for (Report report : answer.getReportsList()) {
      known.add(report.getSite());
      if (!sites.contains(report.getSite())) {
        rest.addReports(report);
      }
    }
    openGaps(answer)
        .filter(gap -> gap.getSite().isEmpty() || !known.contains(gap.getSite()))
        .forEach(rest::addMissing);
    return rest.build();
  }

  private static Stream<ReportGap> openGaps(ReportAnswer answer) {
    return answer.getMissingList().stream()
        .filter(gap -> gap.getToMillis() >= answer.getToMillis());
  }

  private CompletableFuture<ReportAnswer> live(ReportQuery.Builder query) {
    return read(query.setLive(true))
        .thenApply(answer ->
            answer.toBuilder().clearMissing().addAllMissing(openGaps(answer).toList()).build());
  }

  private CompletableFuture<ReportAnswer> read(ReportQuery.Builder query) {
    // A query fails only if its site was retired a moment ago.
    return runtime.completeOnTimeout(
        reports.read(query.build()).exceptionally(unknownSite -> LATE), LATE, PATIENCE);
  }
}
