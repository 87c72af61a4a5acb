// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.plan;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.plan.SiteGoal;
import io.rhizome.simulator.plan.SiteProblem;
import io.rhizome.simulator.plan.SiteService;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;

/** Shows what each site of a plan gains, and what further candidates would. */
final class PlanReport {
  private final SiteGoal goal;
  private final List<Step> steps = new ArrayList<>();

  /** A site, with the figures of all sites up to it. */
  private record Step(
      String site, boolean chosen, double price, SiteService whole, SiteService judged) {}

  PlanReport(
      SiteProblem problem, SiteGoal goal, List<String> names, BitSet chosen, List<Integer> order) {
    this.goal = goal;
    BitSet sites = new BitSet();
    for (int site : order) {
      sites.set(site);
      steps.add(
          new Step(
              names.get(site),
              chosen.get(site),
              problem.price(sites),
              SiteService.of(problem, goal, sites),
              SiteService.judged(problem, goal, sites)));
    }
  }

  void printJson(PrintWriter out) {
    for (Step step : steps) {
      ObjectNode line = JsonNodeFactory.instance.objectNode();
      line.put("site", step.site()).put("chosen", step.chosen()).put("total_price", step.price());
      put(line, step.whole());
      if (goal.surviving()) {
        put(line.putObject("after_loss"), step.judged());
      }
      out.println(line);
    }
  }

  private void put(ObjectNode line, SiteService service) {
    line.put("unserved_places", service.unserved()).put("mean_ms", service.meanMillis());
    if (goal.hasLatency()) {
      line.put("share_within", service.shareWithin());
    }
  }

  void printTable(PrintWriter out) {
    int width = steps.stream().mapToInt(step -> step.site().length()).max().orElse(0);
    String format = "%-" + Math.max(width, 4) + "s  %-6s  %11s  %12s  %8s  %12s  %s";
    String within = goal.hasLatency() ? "WITHIN " + number(goal.millis()) + " MS" : "";
    String loss = goal.surviving() ? "AFTER A LOSS" : "";
    out.println(
        format
            .formatted("SITE", "CHOSEN", "TOTAL PRICE", "MEAN MS", "GAIN MS", within, loss)
            .strip());
    double before = Double.NaN;
    for (Step step : steps) {
      SiteService whole = step.whole();
      double mean = whole.unserved() == 0 ? whole.meanMillis() : Double.NaN;
      out.println(
          format
              .formatted(
                  step.site(),
                  step.chosen() ? "yes" : "no",
                  number(step.price()),
                  mean(whole),
                  Double.isNaN(before) ? "-" : decimal(before - mean),
                  goal.hasLatency() ? percent(whole.shareWithin()) : "",
                  goal.surviving() ? judged(step.judged()) : "")
              .strip());
      before = mean;
    }
  }

  private String judged(SiteService service) {
    if (service.unserved() > 0) {
      return mean(service);
    }
    return goal.hasLatency() ? percent(service.shareWithin()) : mean(service) + " ms";
  }

  private static String mean(SiteService service) {
    return service.unserved() == 0
        ? decimal(service.meanMillis())
        : service.unserved() + " unserved";
  }

  /** Rounds down, so that a share below the goal never looks like the goal. */
  static String percent(double share) {
    return decimal(Math.floor(1000 * share + 1e-6) / 10) + "%";
  }

  static String decimal(double value) {
    return String.format(Locale.ROOT, "%.1f", value);
  }

  static String number(double value) {
    return new BigDecimal(value, new MathContext(9)).stripTrailingZeros().toPlainString();
  }
}
