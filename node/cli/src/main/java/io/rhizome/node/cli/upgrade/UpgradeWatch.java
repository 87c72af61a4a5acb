// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.Table;
import io.rhizome.node.cli.previous.UnprotectedNotice;
import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Printable;
import io.rhizome.v1.UpgradeNodeInfo;
import io.rhizome.v1.UpgradeStatus;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine;

/** Prints the state of the upgrade, once or until it ends. */
record UpgradeWatch(NodeOption node, CommandLine command, boolean json) {
  static final String NO_UPGRADE = "policy has no Upgrade; `rhizome upgrade PACKAGE` writes one";

  private static final String GIVE_UP =
      "to go back: rhizome upgrade undo; to give up: rhizome policy rm Upgrade/mesh";

  private static final Duration POLL = Duration.ofSeconds(2);

  /** The entry node switches too, and a release that hangs takes five minutes to go back. */
  private static final Duration ENTRY_LIMIT = Duration.ofMinutes(30);

  private static final int MAX_ROWS = 100;

  /** The stages whose nodes a long table shows first. */
  private static final List<String> URGENT = List.of("FAILED", "BLOCKED", "SWITCHING", "EXCLUDED");

  int show() {
    try (NodeClient client = node.connect()) {
      print(client, client.upgrade());
      return 0;
    }
  }

  /** Follows the upgrade of this version of policy or a later one, and returns the exit status. */
  int follow(long policyVersion) throws InterruptedException {
    UpgradeStatus end = awaitEnd(policyVersion);
    return end.getPhase().equals("COMPLETED") && count(end, "DONE") > 0 ? 0 : ExitStatus.FAILED;
  }

  /** Like {@link #follow}, for an undo. It fails if a node keeps the release. */
  int followUndo(long policyVersion) throws InterruptedException {
    UpgradeStatus end = awaitEnd(policyVersion);
    return isUndo(end) && count(end, "DONE") == 0 ? 0 : ExitStatus.FAILED;
  }

  private static boolean isUndo(UpgradeStatus status) {
    return status.getVersion().endsWith(UpgradeStep.UNDO);
  }

  private static boolean isUnderWay(UpgradeStatus status) {
    return status.getPhase().equals("RUNNING")
        || (isUndo(status)
            && status.getNodesList().stream()
                .anyMatch(each ->
                    each.getStage().equals("SWITCHING")
                        || (each.getPresent()
                            && List.of("UNKNOWN", "READY").contains(each.getStage()))));
  }

  private static String headline(UpgradeStatus status) {
    if (isUndo(status)) {
      return "release %s: %s; %d of %d nodes are rid of it"
          .formatted(
              UpgradeStep.numberOf(status.getVersion()),
              isUnderWay(status) ? "going back" : "undone",
              count(status, "WAITING"),
              status.getNodesCount());
    }
    return "release %s: %s, wave %d of %d; %d of %d nodes run it"
        .formatted(
            status.getVersion(),
            status.getPhase().toLowerCase(Locale.ROOT),
            status.getWave(),
            status.getWaves(),
            count(status, "DONE") + count(status, "PROVING"),
            status.getNodesCount());
  }

  private UpgradeStatus awaitEnd(long policyVersion) throws InterruptedException {
    PrintWriter err = command.getErr();
    Map<String, String> shown = new HashMap<>();
    OptionalLong answeredNanos =
        policyVersion > 0 ? OptionalLong.of(System.nanoTime()) : OptionalLong.empty();
    while (true) {
      try (NodeClient client = node.connect()) {
        for (UpgradeStatus status = client.upgrade(); ; status = client.upgrade()) {
          answeredNanos = OptionalLong.of(System.nanoTime());
          if (status.getPolicyVersion() >= policyVersion && !isUnderWay(status)) {
            print(client, status);
            return status;
          }
          printChanges(status, shown, err);
          Thread.sleep(POLL.toMillis());
        }
      } catch (StatusRuntimeException | ConfigException e) {
        if (answeredNanos.isEmpty()
            || System.nanoTime() - answeredNanos.getAsLong() > ENTRY_LIMIT.toNanos()) {
          throw e;
        }
        printChange(
            "",
            "waiting for the node that this command asks; Ctrl-C ends only the command",
            shown,
            err);
        Thread.sleep(POLL.toMillis());
      }
    }
  }

  private static void printChanges(
      UpgradeStatus status, Map<String, String> shown, PrintWriter err) {
    printChange(
        "",
        isUndo(status)
            ? headline(status)
            : "wave %d of %d; to stop: rhizome upgrade stop"
                .formatted(status.getWave(), status.getWaves()),
        shown,
        err);
    for (UpgradeNodeInfo each : status.getNodesList()) {
      if (!List.of("UNKNOWN", "WAITING").contains(each.getStage())) {
        String detail = each.getDetail().isEmpty() ? "" : ": " + each.getDetail();
        printChange(
            each.getName(),
            each.getName() + ": " + each.getStage().toLowerCase(Locale.ROOT) + detail,
            shown,
            err);
      }
    }
  }

  private static void printChange(
      String subject, String line, Map<String, String> shown, PrintWriter err) {
    if (!line.equals(shown.put(subject, line))) {
      err.println(Printable.escape(line));
      err.flush();
    }
  }

  private static long count(UpgradeStatus status, String stage) {
    return status.getNodesList().stream().filter(each -> each.getStage().equals(stage)).count();
  }

  private void print(NodeClient client, UpgradeStatus status) {
    PrintWriter out = command.getOut();
    if (json) {
      out.println(Json.document(Json.of(status)));
      return;
    }
    if (status.getPhase().equals("NONE")) {
      out.println(NO_UPGRADE);
    } else {
      printNodes(status, out);
    }
    describeFinish(status).ifPresent(out::println);
    if (status.getFinish().isEmpty()) {
      UnprotectedNotice.print(client, command.getErr());
    }
  }

  /** Describes the state of {@code upgrade finish}; empty at 0.6, or during a later upgrade. */
  static Optional<String> describeFinish(UpgradeStatus status) {
    return switch (status.getFinish()) {
      case "DUE" ->
          Optional.of(
              "every node has left release 0.6; once you no longer need the way back, run `rhizome upgrade finish`");
      case "BLOCKED" ->
          Optional.of(
              "`rhizome upgrade finish` must wait: "
                  + Printable.escape(status.getFinishObstacle()));
      case "FINISHED" ->
          List.of("NONE", "COMPLETED").contains(status.getPhase())
              ? Optional.of(
                  "the upgrade from release 0.6 is finished, or the mesh never ran 0.6; no node can go back to it")
              : Optional.empty();
      default -> Optional.empty();
    };
  }

  private static void printNodes(UpgradeStatus status, PrintWriter out) {
    out.println(Printable.escape(headline(status)));
    if (!status.getWaitingFor().isEmpty()) {
      out.println("waiting: " + Printable.escape(status.getWaitingFor()));
    }
    Table table = new Table("NODE", "SITE", "WAVE", "STAGE", "DETAIL");
    boolean cut = status.getNodesCount() > MAX_ROWS;
    status.getNodesList().stream()
        .sorted(
            Comparator.comparing((UpgradeNodeInfo each) -> cut && !URGENT.contains(each.getStage()))
                .thenComparing(each -> cut && each.getStage().equals("DONE")))
        .limit(MAX_ROWS)
        .forEach(each ->
            table.row(
                each.getName(),
                each.getSite(),
                String.valueOf(each.getWave()),
                each.getStage().toLowerCase(Locale.ROOT) + (each.getPresent() ? "" : " (away)"),
                each.getDetail()));
    table.printWrapped(out);
    if (cut) {
      out.println("and " + (status.getNodesCount() - MAX_ROWS) + " more nodes; --json lists all");
    }
    if (status.getAtLeaf()) {
      out.println("other leaves are left out; ask a node of the head office");
    }
    switch (status.getPhase()) {
      case "RUNNING" -> out.println("to stop it: rhizome upgrade stop");
      case "STOPPED" ->
          out.println(
              isUndo(status)
                  ? "nodes that are away go back when they return; to try again: rhizome upgrade resume"
                  : "to go on: rhizome upgrade resume; " + GIVE_UP);
      case "FAILED" -> {
        out.println("to read why: rhizome node logs --on NODE");
        out.println("to try again: rhizome upgrade resume; " + GIVE_UP);
      }
      default -> {}
    }
  }
}
