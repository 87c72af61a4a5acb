// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.EndedProblem;
import io.rhizome.v1.KeyReport;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.Report;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/** Merges reports. The order in which they are added does not change the sums. Not thread-safe. */
public final class ReportSum {
  /** The name under which the models beyond a report's limit are summed. */
  public static final String OTHER_MODELS = "(others)";

  /** The most models in a report, unless an answer has many reports. */
  public static final int MAX_ROWS = 256;

  public static final int MAX_MISSING_NODES = 8;
  private static final int MAX_PROBLEMS = 32;
  private static final int MAX_DRIFT_SCORES = 128;
  private static final List<String> SEVERITIES = List.of("info", "warning", "critical");

  /** The most severe problem comes first, and of equally severe ones the longest. */
  private static final Comparator<ProblemInfo> WORST_FIRST =
      Comparator.<ProblemInfo>comparingInt(problem -> SEVERITIES.indexOf(problem.getSeverity()))
          .thenComparingLong(ProblemInfo::getHeldMillis)
          .reversed();

  private static final Comparator<EndedProblem> WORST_ENDED_FIRST =
      Comparator.comparing(EndedProblem::getProblem, WORST_FIRST);

  private final Map<String, ModelSum> models = new TreeMap<>();
  private final KeySums keys = new KeySums();
  private final Map<Ends, LinkSum> links =
      new TreeMap<>(Comparator.comparing(Ends::from).thenComparing(Ends::to));
  private final Map<List<String>, ProblemInfo> problems = new LinkedHashMap<>();
  private final Map<List<String>, EndedProblem> endedProblems = new LinkedHashMap<>();
  private final Map<List<Object>, DriftStatus> driftScores = new LinkedHashMap<>();
  private final SortedSet<String> missingNodes = new TreeSet<>();
  private int nodeMinutes;
  private int expectedNodeMinutes;
  private int reportedMinutes;
  private long gpuUsedBytes;
  private long gpuTotalBytes;

  private record Ends(String from, String to) {}

  private static final class LinkSum {
    final Latencies roundTrip = new Latencies();
    long attempts;
    long failed;
  }

  /** Adds the report of other nodes for the same minutes. */
  public ReportSum add(Report report) {
    gpuUsedBytes += report.getGpuMemoryUsedBytes();
    gpuTotalBytes += report.getGpuMemoryTotalBytes();
    reportedMinutes = Math.max(reportedMinutes, report.getReportedMinutes());
    return addCounts(report);
  }

  /** Adds the report of the same nodes for other minutes. */
  public ReportSum addLater(Report report) {
    gpuUsedBytes = Math.max(gpuUsedBytes, report.getGpuMemoryUsedBytes());
    gpuTotalBytes = Math.max(gpuTotalBytes, report.getGpuMemoryTotalBytes());
    reportedMinutes += report.getReportedMinutes();
    report.getProblemsList().forEach(problem -> problems.remove(keyOf(problem)));
    return addCounts(report);
  }

  private ReportSum addCounts(Report report) {
    nodeMinutes += report.getNodeMinutes();
    expectedNodeMinutes += report.getExpectedNodeMinutes();
    missingNodes.addAll(report.getMissingNodesList());
    for (ModelReport model : report.getModelsList()) {
      models.computeIfAbsent(model.getModel(), name -> new ModelSum()).add(model);
    }
    report.getKeysList().forEach(keys::add);
    for (LinkReport link : report.getLinksList()) {
      String from = link.getFrom().isEmpty() ? report.getSite() : link.getFrom();
      LinkSum sum = links.computeIfAbsent(new Ends(from, link.getTo()), ends -> new LinkSum());
      sum.attempts += link.getAttempts();
      sum.failed += link.getFailed();
      sum.roundTrip.add(link.getRoundTrip());
    }
    for (DriftStatus score : report.getDriftScoresList()) {
      driftScores.put(List.of(score.getSubject(), score.getSite()), score);
    }
    for (ProblemInfo problem : report.getProblemsList()) {
      problems.merge(keyOf(problem), problem, BinaryOperator.minBy(WORST_FIRST));
    }
    for (EndedProblem ended : report.getEndedProblemsList()) {
      endedProblems.merge(
          keyOf(ended.getProblem()), ended, BinaryOperator.minBy(WORST_ENDED_FIRST));
    }
    return this;
  }

  private static List<String> keyOf(ProblemInfo problem) {
    return List.of(problem.getKind(), problem.getSubject(), problem.getSite());
  }

  /** Returns the sums as a report of a site, or of several if the name is empty. Sets no span. */
  public Report.Builder toReport(String site) {
    return toReport(site, MAX_ROWS);
  }

  /** Returns a report with the busiest models, keys and links, at most {@code maxRows} of each. */
  public Report.Builder toReport(String site, int maxRows) {
    int maxProblems = Math.min(maxRows, MAX_PROBLEMS);
    return Report.newBuilder()
        .setSite(site)
        .setNodeMinutes(nodeMinutes)
        .setExpectedNodeMinutes(expectedNodeMinutes)
        .setReportedMinutes(reportedMinutes)
        .addAllMissingNodes(missingNodes.stream().limit(MAX_MISSING_NODES).toList())
        .setGpuMemoryUsedBytes(gpuUsedBytes)
        .setGpuMemoryTotalBytes(gpuTotalBytes)
        .addAllModels(ModelSum.busiest(models, maxRows))
        .addAllKeys(keys.toReports(maxRows))
        .addAllLinks(busiestLinks(site, maxRows))
        .addAllDriftScores(
            driftScores.values().stream().limit(Math.min(maxRows, MAX_DRIFT_SCORES)).toList())
        .addAllProblems(problems.values().stream().sorted(WORST_FIRST).limit(maxProblems).toList())
        .addAllEndedProblems(
            endedProblems.values().stream().sorted(WORST_ENDED_FIRST).limit(maxProblems).toList());
  }

  private List<LinkReport> busiestLinks(String site, int limit) {
    return links.entrySet().stream()
        .sorted(Comparator.comparingLong(link -> -link.getValue().attempts))
        .limit(limit)
        .map(link ->
            LinkReport.newBuilder()
                .setFrom(link.getKey().from().equals(site) ? "" : link.getKey().from())
                .setTo(link.getKey().to())
                .setAttempts(link.getValue().attempts)
                .setFailed(link.getValue().failed)
                .setRoundTrip(link.getValue().roundTrip.toBuckets())
                .build())
        .toList();
  }

  /** Returns the report with the quantiles of all its histograms, for an answer. */
  public static Report withQuantiles(Report.Builder report) {
    report.getModelsBuilderList().forEach(ReportSum::addQuantiles);
    for (KeyReport.Builder key : report.getKeysBuilderList()) {
      key.getModelsBuilderList().forEach(ReportSum::addQuantiles);
    }
    for (LinkReport.Builder link : report.getLinksBuilderList()) {
      link.setRoundTrip(Latencies.withQuantiles(link.getRoundTrip()));
    }
    return report.build();
  }

  private static ModelReport.Builder addQuantiles(ModelReport.Builder model) {
    return model
        .setLatency(Latencies.withQuantiles(model.getLatency()))
        .setFirstToken(Latencies.withQuantiles(model.getFirstToken()));
  }

  /** Returns the sums of all models of a report, with their quantiles. */
  public static ModelReport allModels(Report report) {
    return sumOf(report.getModelsList());
  }

  /** Returns the sums of some models, with their quantiles. */
  public static ModelReport sumOf(List<ModelReport> models) {
    ModelSum all = new ModelSum();
    models.forEach(all::add);
    return addQuantiles(all.toReport("").toBuilder()).build();
  }

  /** Returns the failed requests of a model, whatever their reason. */
  public static long failures(ModelReport model) {
    return model.getFailedMap().values().stream().mapToLong(Long::longValue).sum();
  }
}
