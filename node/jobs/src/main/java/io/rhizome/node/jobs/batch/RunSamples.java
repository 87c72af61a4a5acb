// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.node.jobs.site.Market.Sample;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Moving means over the latest items that this node had run, by model and site. Thread-safe. */
final class RunSamples {
  private static final int MAX_ENTRIES = 4_096;

  /** The weight of the newest item. */
  private static final double WEIGHT = 0.05;

  /** The least recently measured entry comes first. */
  private final Map<List<String>, Sample> samples = new LinkedHashMap<>();

  synchronized void add(String model, String site, Sample item) {
    Sample mean = samples.getOrDefault(List.of(model, site), item);
    set(
        model,
        site,
        new Sample(
            move(mean.runSeconds(), item.runSeconds()),
            Math.round(move((double) mean.itemBytes(), (double) item.itemBytes())),
            Math.round(move((double) mean.resultBytes(), (double) item.resultBytes()))));
  }

  private static double move(double mean, double value) {
    return mean + WEIGHT * (value - mean);
  }

  /** Replaces the means. */
  synchronized void set(String model, String site, Sample sample) {
    samples.remove(List.of(model, site));
    samples.put(List.of(model, site), sample);
    if (samples.size() > MAX_ENTRIES) {
      samples.remove(samples.keySet().iterator().next());
    }
  }

  synchronized Optional<Sample> of(String model, String site) {
    return Optional.ofNullable(samples.get(List.of(model, site)));
  }
}
