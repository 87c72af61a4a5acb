// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import io.rhizome.v1.DataSummary;
import io.rhizome.v1.LabelCounts;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** Sums the features of requests, or merges such sums. Keeps no single value. Not thread-safe. */
public final class FeatureSums {
  static final int BUCKETS = 64;
  static final int MAX_NUMBERS = 192;
  private static final int MAX_CATEGORIES = 16;
  private static final int MAX_NAME_CHARS = 96;

  /** Keeps a deviation within the range of a float. */
  private static final double MAX_VALUE = 1e30;

  private final Map<String, Moments> numbers = new LinkedHashMap<>();
  private final Map<String, LabelCounts.Builder> labels = new LinkedHashMap<>();
  private long requests;
  private long fromMillis = Long.MAX_VALUE;

  static FeatureSums of(List<DataSummary> summaries) {
    FeatureSums sums = new FeatureSums();
    summaries.forEach(sums::add);
    return sums;
  }

  /** Counts a request, whose features follow. */
  public FeatureSums addRequest(long nowMillis) {
    requests++;
    fromMillis = Math.min(fromMillis, nowMillis);
    return this;
  }

  /** Adds the value of a numeric feature, unless it is not finite. */
  public void addNumber(String feature, double value) {
    if (Double.isFinite(value)) {
      momentsOf(feature).add(Math.max(-MAX_VALUE, Math.min(MAX_VALUE, value)));
    }
  }

  /**
   * Adds the value of a categorical feature.
   *
   * @param code the same number for equal values
   * @param label the model's name of the value, which operators see; empty if a client chose it
   */
  public void addLabel(String feature, long code, String label) {
    count(countsOf(feature), Math.floorMod(code, BUCKETS), 1, label);
  }

  FeatureSums add(DataSummary other) {
    if (other.getRequests() > 0) {
      requests += other.getRequests();
      fromMillis = Math.min(fromMillis, other.getFromMillis());
    }
    other.getNumbersList().forEach(number -> momentsOf(number.getName()).add(number));
    for (LabelCounts feature : other.getLabelsList()) {
      LabelCounts.Builder sum = countsOf(feature.getName());
      feature
          .getCountsMap()
          .forEach((bucket, hits) ->
              count(
                  sum,
                  Math.floorMod(bucket, BUCKETS),
                  hits,
                  feature.getExamplesOrDefault(bucket, "")));
    }
    return this;
  }

  private static void count(LabelCounts.Builder sum, int bucket, long hits, String label) {
    sum.putCounts(bucket, sum.getCountsOrDefault(bucket, 0) + hits);
    if (!label.isEmpty() && !sum.containsExamples(bucket)) {
      sum.putExamples(bucket, shorten(label));
    }
  }

  private Moments momentsOf(String feature) {
    return entry(numbers, MAX_NUMBERS, feature, Moments::new);
  }

  private LabelCounts.Builder countsOf(String feature) {
    return entry(labels, MAX_CATEGORIES, feature, LabelCounts::newBuilder);
  }

  /** Beyond the limit, returns an entry that is not kept. */
  private static <T> T entry(Map<String, T> entries, int limit, String feature, Supplier<T> empty) {
    String name = shorten(feature);
    return entries.size() < limit || entries.containsKey(name)
        ? entries.computeIfAbsent(name, first -> empty.get())
        : empty.get();
  }

  private static String shorten(String name) {
    return name.length() <= MAX_NAME_CHARS ? name : name.substring(name.length() - MAX_NAME_CHARS);
  }

  long requests() {
    return requests;
  }

  Map<String, Moments> numbers() {
    return numbers;
  }

  Set<String> categories() {
    return labels.keySet();
  }

  /** The share of one bucket among the values of a categorical feature. */
  Moments share(String feature, int bucket) {
    Map<Integer, Long> counts =
        labels.getOrDefault(feature, LabelCounts.newBuilder()).getCountsMap();
    return Moments.ofShare(
        counts.getOrDefault(bucket, 0L), counts.values().stream().mapToLong(Long::longValue).sum());
  }

  Set<Integer> buckets(String feature) {
    return labels.getOrDefault(feature, LabelCounts.newBuilder()).getCountsMap().keySet();
  }

  String example(String feature, int bucket, String otherwise) {
    return labels
        .getOrDefault(feature, LabelCounts.newBuilder())
        .getExamplesOrDefault(bucket, otherwise);
  }

  public DataSummary toSummary() {
    DataSummary.Builder summary =
        DataSummary.newBuilder()
            .setRequests(requests)
            .setFromMillis(requests == 0 ? 0 : fromMillis);
    numbers.forEach((name, moments) -> summary.addNumbers(moments.toMessage(name)));
    labels.forEach((name, counts) -> summary.addLabels(counts.setName(name).build()));
    return summary.build();
  }
}
