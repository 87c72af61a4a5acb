// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.routing.Interval;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** The runs of a variant, and those of its reference with the same seeds. */
public final class PolicySummary {
  final Variant variant;
  final List<VariantRun> runs;
  private final List<VariantRun> reference;

  private PolicySummary(List<VariantRun> runs, List<VariantRun> reference) {
    this.variant = runs.get(0).variant();
    this.runs = runs;
    this.reference = reference;
  }

  /**
   * Summarizes the runs of each variant. The reference is the first variant with the same swept
   * values, or the very first if the variants differ in nothing else.
   */
  static List<PolicySummary> of(List<List<VariantRun>> all) {
    boolean oneArm = all.stream().map(runs -> runs.get(0).variant().arm()).distinct().count() == 1;
    Map<Map<String, String>, List<VariantRun>> firsts = new LinkedHashMap<>();
    List<PolicySummary> summaries = new ArrayList<>();
    for (List<VariantRun> runs : all) {
      List<VariantRun> first = firsts.computeIfAbsent(runs.get(0).variant().point(), point -> runs);
      summaries.add(new PolicySummary(runs, oneArm ? all.get(0) : first));
    }
    return summaries;
  }

  /** Returns the measures that any of the runs has. */
  static List<Measure> measures(List<PolicySummary> summaries) {
    return summaries.stream()
        .flatMap(summary -> summary.runs.stream())
        .flatMap(run -> run.measures().keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  Interval interval(ToDoubleFunction<VariantRun> figure) {
    return Interval.of(values(runs, figure));
  }

  Interval interval(Measure measure) {
    return interval(run -> run.get(measure));
  }

  /** Returns the difference from the reference, paired by seed. */
  Interval beyond(Measure measure) {
    return Interval.ofDifferences(
        values(runs, run -> run.get(measure)), values(reference, run -> run.get(measure)));
  }

  Variant reference() {
    return reference.get(0).variant();
  }

  boolean isReference() {
    return reference().equals(variant);
  }

  private static List<Double> values(List<VariantRun> runs, ToDoubleFunction<VariantRun> figure) {
    return runs.stream().mapToDouble(figure).boxed().toList();
  }
}
