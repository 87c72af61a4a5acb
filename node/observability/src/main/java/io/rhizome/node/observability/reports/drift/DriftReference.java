// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import io.rhizome.v1.DataSummary;
import io.rhizome.v1.FeatureScore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Scores windows of requests against a reference. A score is a feature's change divided by the
 * largest change that is either small or explained by chance. Immutable.
 *
 * <p>Chance is the standard error of the difference, as in Welch's test. The window's own variance
 * is part of it, so a few outliers raise no score. Requests that come in runs of similar ones vary
 * more than that error says. The blocks of the reference show by how much.
 */
final class DriftReference {
  /** The change of a mean, in standard deviations, that is too small to matter. */
  private static final double SMALL_SHIFT = 0.3;

  /** The same for a variance, relative to the mean of both: a deviation that grows by half. */
  private static final double SMALL_VARIANCE_CHANGE = 0.77;

  /** The chance that any feature of a window of normal data scores above 1. */
  private static final double FALSE_ALARMS_PER_WINDOW = 1e-6;

  /** The rounding error of a constant, relative to its value. */
  private static final double ROUNDING = 1e-6;

  private static final int MIN_VALUES = 30;
  private static final double MAX_SCORE = 99;

  private final List<FeatureSums> blocks;
  private final FeatureSums whole;

  /** A feature, and the way to read it from any sums. */
  private record Reading(String name, boolean isShare, Function<FeatureSums, Moments> of) {}

  DriftReference(List<DataSummary> summaries) {
    blocks = summaries.stream().map(block -> new FeatureSums().add(block)).toList();
    whole = FeatureSums.of(summaries);
  }

  /** Scores each feature that the reference and the window both have often enough. */
  List<FeatureScore> score(List<DataSummary> window) {
    FeatureSums recent = FeatureSums.of(window);
    List<Reading> readings =
        readings(recent).stream()
            .filter(reading ->
                Math.min(reading.of().apply(whole).count(), reading.of().apply(recent).count())
                    >= MIN_VALUES)
            .toList();
    double[] dispersions = readings.stream().mapToDouble(this::dispersion).toArray();
    // Eight blocks measure one feature's dispersion roughly, and the mean of all features well.
    double usual = Arrays.stream(dispersions).filter(ratio -> ratio > 0).average().orElse(0);
    double errors = Math.sqrt(2 * Math.log(2 * readings.size() / FALSE_ALARMS_PER_WINDOW));
    List<FeatureScore> scores = new ArrayList<>();
    for (int i = 0; i < readings.size(); i++) {
      Reading reading = readings.get(i);
      Moments before = reading.of().apply(whole);
      Moments now = reading.of().apply(recent);
      double ofBlocks =
          Math.max(usual, dispersions[i]) * (1 + (double) blocks.size() / window.size());
      double inflation = Math.max(1, ofBlocks / (1 + before.count() / now.count()));
      scores.add(compare(reading, before, now, errors * Math.sqrt(inflation)));
    }
    return scores;
  }

  private List<Reading> readings(FeatureSums recent) {
    List<Reading> readings = new ArrayList<>();
    for (String name : whole.numbers().keySet()) {
      readings.add(
          new Reading(name, false, sums -> sums.numbers().getOrDefault(name, new Moments())));
    }
    for (String name : whole.categories()) {
      Set<Integer> buckets = new TreeSet<>(whole.buckets(name));
      buckets.addAll(recent.buckets(name));
      for (int bucket : buckets) {
        String label = whole.example(name, bucket, recent.example(name, bucket, "group " + bucket));
        readings.add(new Reading(name + " = " + label, true, sums -> sums.share(name, bucket)));
      }
    }
    return readings;
  }

  /** The variance between blocks, relative to that of independent requests; 0 for a constant. */
  private double dispersion(Reading reading) {
    Moments all = reading.of().apply(whole);
    double between = 0;

    for (FeatureSums block : blocks) {
      Moments part = reading.of().apply(block);
      between += part.count() * Math.pow(part.mean() - all.mean(), 2);
    }
    return all.variance() == 0 ? 0 : between / (blocks.size() - 1) / all.variance();
  }

  /** Returns the higher of the scores of the mean and of the variance. */
  private static FeatureScore compare(Reading reading, Moments before, Moments now, double errors) {
    double rounding = ROUNDING * Math.abs(before.mean()) + Float.MIN_NORMAL;
    double variance = (before.variance() + now.variance()) / 2 + rounding * rounding;
    double meanError = Math.sqrt(before.variance() / before.count() + now.variance() / now.count());
    if (reading.isShare()) {
      // A label that a small window lacks has no variance there, so both shares are pooled.
      double pooled =
          (before.mean() * before.count() + now.mean() * now.count())
              / (before.count() + now.count());
      meanError =
          Math.max(
              meanError, Math.sqrt(pooled * (1 - pooled) * (1 / before.count() + 1 / now.count())));
    }
    // The same holds for a number that is mostly constant, so no window counts as calmer than
    // usual.
    meanError =
        Math.max(meanError, Math.sqrt(before.variance() * (1 / before.count() + 1 / now.count())));
    double weather = CameraFeatures.smallChange(reading.name(), before.mean(), now.mean());
    double ofMean =
        Math.abs(now.mean() - before.mean())
            / Math.max(Math.max(weather, SMALL_SHIFT * Math.sqrt(variance)), errors * meanError);
    double varianceError =
        Math.sqrt(
            before.varianceOfVariance()
                + Math.max(
                    now.varianceOfVariance(),
                    before.varianceOfVariance() * before.count() / now.count()));
    double ofVariance =
        Math.abs(now.variance() - before.variance())
            / Math.max(
                Math.max(weather * weather, SMALL_VARIANCE_CHANGE * variance),
                errors * varianceError);
    FeatureScore.Builder score = FeatureScore.newBuilder().setName(reading.name());
    if (!reading.isShare() && ofVariance > ofMean) {
      score
          .setMeasure("deviation")
          .setScore(ofVariance)
          .setReference(Math.sqrt(before.variance()))
          .setRecent(Math.sqrt(now.variance()));
    } else {
      score
          .setMeasure(reading.isShare() ? "share" : "mean")
          .setScore(ofMean)
          .setReference(before.mean())
          .setRecent(now.mean());
    }
    return score.setScore(Math.min(MAX_SCORE, score.getScore())).build();
  }
}
