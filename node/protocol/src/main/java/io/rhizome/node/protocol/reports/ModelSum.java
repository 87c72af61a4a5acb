// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.ModelReport;
import java.util.Map;
import java.util.TreeMap;

/** The sums of one model's requests. Not thread-safe. */
final class ModelSum {
  private final Map<String, Long> failed = new TreeMap<>();
  private final Latencies latency = new Latencies();
  private final Latencies firstToken = new Latencies();
  private long succeeded;
  private long inputTokens;
  private long outputTokens;

  void addSuccess(long nanos) {
    succeeded++;
    latency.add(nanos);
  }

  void addFailures(String reason, long count) {
    failed.merge(reason, count, Long::sum);
  }

  void addTokens(long input, long output) {
    inputTokens += input;
    outputTokens += output;
  }

  void addFirstToken(long nanos) {
    firstToken.add(nanos);
  }

  void add(ModelReport other) {
    succeeded += other.getSucceeded();
    other.getFailedMap().forEach(this::addFailures);
    latency.add(other.getLatency());
    firstToken.add(other.getFirstToken());
    addTokens(other.getInputTokens(), other.getOutputTokens());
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
