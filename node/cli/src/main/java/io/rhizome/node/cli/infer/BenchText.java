// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import io.rhizome.node.protocol.RequestText;
import io.rhizome.text.Printable;
import io.rhizome.v1.BenchLimit;
import io.rhizome.v1.BenchNode;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.BenchStep;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.stream.Collectors;

/** Prints a test under load while it runs. Its columns have fixed widths for that reason. */
record BenchText(PrintWriter out) {
  private static final String ROW = "%5s  %10s  %10s  %10s  %11s  %8s  %6s  %s";

  void printWorkload(String workload) {
    print("each request: " + workload);
    print("");
    print(
        ROW.formatted(
            "USERS",
            "REQUESTS/S",
            "P50",
            "P99",
            "FIRST TOKEN",
            "TOKENS/S",
            "FAILED",
            "ANSWERED BY"));
  }

  void printStep(BenchStep step) {
    boolean answered = step.getSucceeded() > 0;
    boolean tokens = step.getOutputTokensPerSecond() > 0;
    print(
        ROW.formatted(
            step.getUsers(),
            rate(step.getRequestsPerSecond()),
            answered ? RequestText.duration(step.getP50Micros()) : "-",
            answered ? RequestText.duration(step.getP99Micros()) : "-",
            tokens ? RequestText.duration(step.getFirstTokenP50Micros()) : "-",
            tokens ? rate(step.getOutputTokensPerSecond()) : "-",
            step.getFailedMap().values().stream().mapToLong(Long::longValue).sum(),
            shares(step)));
  }

  private static String shares(BenchStep step) {
    long all = step.getNodesList().stream().mapToLong(BenchNode::getAnswered).sum();
    String failed = String.join(", ", step.getFailedMap().keySet());
    return step.getNodesList().stream()
            .filter(node -> node.getAnswered() > 0)
            .map(node -> node.getName() + " " + Math.round(100.0 * node.getAnswered() / all) + "%")
            .collect(Collectors.joining(", "))
        + (failed.isEmpty() ? "" : " (failures: " + failed + ")");
  }

  void printResult(BenchResult result) {
    print("");
    if (result.hasKnee()) {
      BenchStep knee = result.getKnee();
      print(
          "%s %d %s at once: %s requests a second, p50 %s, p99 %s"
              .formatted(
                  result.getAtLimit() ? "the knee is at" : "no knee was reached; at least",
                  knee.getUsers(),
                  knee.getUsers() == 1 ? "user" : "users",
                  rate(knee.getRequestsPerSecond()),
                  RequestText.duration(knee.getP50Micros()),
                  RequestText.duration(knee.getP99Micros())));
      print(
          "that is enough for %d people who each send one request a minute, evenly spread"
              .formatted((long) (60 * knee.getRequestsPerSecond())));
    }
    result.getLimitsList().forEach(limit -> print("limited by " + describe(limit)));
    if (result.getOtherRequests() > 0) {
      print(
          "clients sent %d requests for this model meanwhile, so the figures show the room beside them"
              .formatted(result.getOtherRequests()));
    }
    print(
        switch (result.getEnd()) {
          case SATURATED -> "stopped because more users only made the answers slower";
          case FAILURES -> "stopped because requests failed";
          case YIELDED ->
              "stopped because real requests were rejected, came too late or fell back; try again when the mesh is less busy";
          case MAX_USERS -> "stopped at --max-users";
          case MAX_TIME -> "stopped at --max-time";
          default -> "stopped";
        });
  }

  private static String describe(BenchLimit limit) {
    String what =
        switch (limit.getPart()) {
          case "queue" -> "the wait in its queue";
          case "model" -> "the time in its model or engine";
          case "preparation" -> "the time around its model, such as for decoding,";
          case "network" -> "the time on the link to it";
          default -> "";
        };
    return limit.getNode()
        + (what.isEmpty()
            ? ": it refused requests"
            : ": %s grew from %s to %s"
                .formatted(
                    what,
                    RequestText.duration(limit.getFromMicros()),
                    RequestText.duration(limit.getToMicros())));
  }

  private static String rate(double perSecond) {
    return String.format(Locale.ROOT, perSecond < 10 ? "%.2f" : "%.1f", perSecond);
  }

  private void print(String line) {
    out.println(Printable.escape(line));
    out.flush();
  }
}
