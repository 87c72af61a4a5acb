// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.placement;

import io.rhizome.node.cli.output.Table;
import io.rhizome.v1.PlacementOverview;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Prints placement's state and plan as tables. */
final class PlacementText {
  /** The most lines of one sort below the table. */
  private static final int MAX_NOTES = 32;

  private PlacementText() {}

  static void printStatus(PlacementOverview overview, PrintWriter out) {
    Table table = new Table("MODEL", "VERSION", "PLACEMENT", "READY", "MIN", "REQ/S", "COPIES");
    for (PlacementOverview.Model model : overview.getModelsList()) {
      long ready =
          model.getCopiesList().stream()
              .filter(copy -> isReady(copy) && copy.getNotCounted().isEmpty())
              .count();
      table.row(
          model.getName(),
          Long.toString(model.getVersion()),
          String.join(",", model.getPlacementsList()) + (model.getPlanOnly() ? " (plan only)" : ""),
          Long.toString(ready),
          Integer.toString(model.getMinimum()),
          String.format(Locale.ROOT, "%.1f", model.getRequestsPerSecond()),
          Table.cell(
              worstFirst(model.getCopiesList()).map(PlacementText::describe).toList(), ", "));
    }
    if (overview.getModelsCount() > 0) {
      table.printWrapped(out);
    }
    if (overview.getMovesCount() > 0) {
      out.println(overview.getMovesCount() + " move(s) planned; see `rhizome placement plan`");
    }
    printProblems(overview, out);
  }

  private static Stream<PlacementOverview.Copy> worstFirst(List<PlacementOverview.Copy> copies) {
    return copies.size() <= MAX_NOTES
        ? copies.stream()
        : copies.stream().sorted(Comparator.comparing(PlacementText::isReady));
  }

  static void printPlan(PlacementOverview overview, PrintWriter out) {
    Table table = new Table("ACTION", "MODEL", "VERSION", "NODE", "WHY");
    for (PlacementOverview.Step move : overview.getMovesList()) {
      table.row(
          move.getAction().toLowerCase(Locale.ROOT),
          move.getModel(),
          Long.toString(move.getVersion()),
          move.getNode(),
          move.getExplanation()
              + (move.getDeferred() ? "; waits until enough other copies are warm" : "")
              + (move.getPlanOnly() ? " (plan only)" : ""));
    }
    if (overview.getMovesCount() == 0) {
      out.println("nothing would move");
    } else {
      table.printWrapped(out);
    }
    printProblems(overview, out);
  }

  private static void printProblems(PlacementOverview overview, PrintWriter out) {
    for (PlacementOverview.Model model : overview.getModelsList()) {
      String subject = model.getName() + " version " + model.getVersion();
      if (model.getMissing() > 0) {
        out.println(subject + " stays " + model.getMissing() + " below its minimum:");
        model
            .getObstaclesMap()
            .forEach((obstacle, nodes) -> out.println("  " + nodes + " node(s): " + obstacle));
      }
      List<String> faults = new ArrayList<>();
      for (PlacementOverview.Copy copy : model.getCopiesList()) {
        if (!copy.getFailure().isEmpty()) {
          faults.add(subject + " failed on " + copy.getNode() + ": " + copy.getFailure());
        }
        if (!copy.getNotCounted().isEmpty()) {
          faults.add(
              subject + " does not count on " + copy.getNode() + ": " + copy.getNotCounted());
        }
      }
      printSome(faults, out);
    }
    printSome(overview.getNotesList(), out);
  }

  private static void printSome(List<String> lines, PrintWriter out) {
    lines.stream().limit(MAX_NOTES).forEach(out::println);
    if (lines.size() > MAX_NOTES) {
      out.println("and " + (lines.size() - MAX_NOTES) + " more, which --json lists");
    }
  }

  private static boolean isReady(PlacementOverview.Copy copy) {
    return copy.getState().equals("READY");
  }

  private static String describe(PlacementOverview.Copy copy) {
    String state = copy.getStandby() ? "standby" : copy.getState().toLowerCase(Locale.ROOT);
    return copy.getNode()
        + (isReady(copy) ? "" : " (" + (copy.getFailure().isEmpty() ? state : "failed") + ")")
        + (copy.getPinned() ? " (pinned)" : "")
        + (copy.getNotCounted().isEmpty() ? "" : " (not counted)");
  }
}
