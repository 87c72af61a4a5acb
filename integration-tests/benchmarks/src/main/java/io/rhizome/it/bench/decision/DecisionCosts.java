// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.decision;

import io.rhizome.it.bench.Figure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Runs {@link DecisionCost} in forked JVMs and converts the results to figures. */
public final class DecisionCosts {
  private static final String ALLOCATED = "gc.alloc.rate.norm";

  private DecisionCosts() {}

  /** Returns the lines that describe the method. */
  public static List<String> method() {
    return List.of(
        "decision: hot_cold alone on one thread, JMH, 100 and 1,000 holders; route: the decision;",
        "  cycle: the decision, its onSent callback and two load reports; idle: one tick.");
  }

  /**
   * Runs JMH, which takes about 40 seconds.
   *
   * @throws IllegalStateException if the run fails
   */
  public static List<Figure> measure(boolean quick) {
    ChainedOptionsBuilder options =
        new OptionsBuilder()
            .include(DecisionCost.class.getName() + "\\.")
            .addProfiler(GCProfiler.class)
            .verbosity(VerboseMode.SILENT)
            .shouldFailOnError(true);
    if (quick) {
      options.forks(1);
    }
    try {
      return figures(new Runner(options.build()).run());
    } catch (RunnerException e) {
      throw new IllegalStateException("the JMH run of DecisionCost failed: " + e, e);
    }
  }

  private static List<Figure> figures(Collection<RunResult> results) {
    List<Figure> figures = new ArrayList<>();
    for (RunResult result : results) {
      String label = result.getPrimaryResult().getLabel();
      String name = label + "_" + result.getParams().getParam("holders");
      figures.add(Figure.reported(name + "_us", result.getPrimaryResult().getScore()));
      result.getSecondaryResults().values().stream()
          .filter(one -> one.getLabel().toLowerCase(Locale.ROOT).endsWith(ALLOCATED))
          .mapToDouble(one -> one.getScore())
          .forEach(bytes -> figures.add(Figure.reported(name + "_bytes", bytes)));
    }
    return figures;
  }
}
