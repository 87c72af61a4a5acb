// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

/** A figure of a run by which variants are compared. */
enum Measure {
  MEAN("mean", "_ms", "mean", "%.1f", "Mean latency (ms)"),
  P50("p50", "_ms", "p50", "%.1f", "Median latency (ms)"),
  P99("p99", "_ms", "p99", "%.1f", "99th percentile of latency (ms)"),
  FAILED("failed", "_percent", "failed %", "%.2f", "Failed requests (%)"),
  FIRST_TOKEN_P50(
      "first_token_p50", "_ms", "first token p50", "%.0f", "Median time to first token (ms)"),
  FIRST_TOKEN_P99(
      "first_token_p99", "_ms", "first token p99", "%.0f", "99th percentile to first token (ms)"),
  CACHED("cached", "_percent", "cached %", "%.1f", "Prompt tokens from the cache (%)"),
  HOPS("hops", "", "hops", "%.2f", "Hops per answered request"),
  LINKS("links", "", "links", "%.2f", "Links per answered request"),
  TRAFFIC("between_sites", "_mb", "MB", "%.1f", "Traffic between sites (MB)"),
  COST("cost", "", "cost", "%.3f", "Cost of compute and traffic"),
  PROBES("probes", "", "probes", "%.2f", "Load probes per request"),
  IMBALANCE("imbalance", "", "imbalance", "%.2f", "Busiest server / mean of all");

  /** The name in CSV and JSON. */
  final String key;

  /** The name of the difference from the first variant. */
  final String beyondKey;

  final String heading;
  final String format;
  final String title;

  Measure(String stem, String unit, String heading, String format, String title) {
    this.key = stem + unit;
    this.beyondKey = stem + "_beyond_first" + unit;
    this.heading = heading;
    this.format = format;
    this.title = title;
  }

  boolean isPercent() {
    return key.endsWith("_percent");
  }

  boolean isTime() {
    return key.endsWith("_ms");
  }
}
