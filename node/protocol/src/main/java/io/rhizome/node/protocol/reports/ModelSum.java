// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.ModelReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The sums of one model's requests. Not thread-safe. */
final class ModelSum {
  /** The most names for which a model's answers as a fallback are told apart. */
  private static final int MAX_ASKED_NAMES = 8;

  private final Map<String, Long> failed = new TreeMap<>();
  private final Map<String, Long> inPlaceOf = new TreeMap<>();
  private final Latencies latency = new Latencies();
  private final Latencies firstToken = new Latencies();
  private long succeeded;
  private long inputTokens;
  private long outputTokens;

  void add(OpenMinute.Ended request) {
    if (request.failure().isEmpty()) {
      succeeded++;
      latency.add(request.nanos());
    } else {
      addFailures(request.failure(), 1);
    }
    addTokens(request.inputTokens(), request.outputTokens());
    if (request.firstTokenNanos() >= 0) {
      firstToken.add(request.firstTokenNanos());
    }
  }

  void addFallbacks(String asked, long count) {
    boolean fits = inPlaceOf.size() < MAX_ASKED_NAMES || inPlaceOf.containsKey(asked);
    inPlaceOf.merge(fits ? asked : ReportSum.OTHER_MODELS, count, Long::sum);
  }

  void addFailures(String reason, long count) {
    failed.merge(reason, count, Long::sum);
  }

  private void addTokens(long input, long output) {
    inputTokens += input;
    outputTokens += output;
  }

  void add(ModelReport other) {
    addCounts(other);
    latency.add(other.getLatency());
    firstToken.add(other.getFirstToken());
  }

  /** Adds all but the durations. */
  void addCounts(ModelReport other) {
    succeeded += other.getSucceeded();
    other.getFailedMap().forEach(this::addFailures);
    other.getInPlaceOfMap().forEach(this::addFallbacks);
    addTokens(other.getInputTokens(), other.getOutputTokens());
  }

  /** Takes counts away again. None falls below zero. */
  void subtractCounts(ModelReport other) {
    succeeded = Math.max(0, succeeded - other.getSucceeded());
    inputTokens = Math.max(0, inputTokens - other.getInputTokens());
    outputTokens = Math.max(0, outputTokens - other.getOutputTokens());
    other.getFailedMap().forEach((reason, count) -> addFailures(reason, -count));
    failed.values().removeIf(count -> count <= 0);
    other.getInPlaceOfMap().forEach((asked, count) -> addFallbacks(asked, -count));
    inPlaceOf.values().removeIf(count -> count <= 0);
  }

  /** Returns the reports of the busiest models, followed by the sum of the others. */
  static List<ModelReport> busiest(Map<String, ModelSum> models, int limit) {
    List<Map.Entry<String, ModelSum>> busiestFirst = new ArrayList<>(models.entrySet());
    busiestFirst.sort(Comparator.comparingLong(model -> -model.getValue().requests()));
    List<ModelReport> kept = new ArrayList<>();
    ModelSum others = new ModelSum();
    for (Map.Entry<String, ModelSum> model : busiestFirst) {
      ModelReport report = model.getValue().toReport(model.getKey());
      if (kept.size() < limit && !model.getKey().equals(ReportSum.OTHER_MODELS)) {
        kept.add(report);
      } else {
        others.add(report);
      }
    }
    if (kept.size() < models.size()) {
      kept.add(others.toReport(ReportSum.OTHER_MODELS));
    }
    return kept;
  }

  long requests() {
    return succeeded + failed.values().stream().mapToLong(Long::longValue).sum();
  }

  ModelReport toReport(String model) {
    ModelReport.Builder report =
        ModelReport.newBuilder()
            .setModel(model)
            .setSucceeded(succeeded)
            .putAllFailed(failed)
            .putAllInPlaceOf(inPlaceOf)
            .setInputTokens(inputTokens)
            .setOutputTokens(outputTokens);
    if (latency.count() > 0) {
      report.setLatency(latency.toBuckets());
    }
    if (firstToken.count() > 0) {
      report.setFirstToken(firstToken.toBuckets());
    }
    return report.build();
  }
}
