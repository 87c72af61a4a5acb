// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.grpc.StatusException;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.core.identity.enrollment.EnrollmentKind;
import io.rhizome.node.core.identity.enrollment.RevokedBody;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome node retire}: takes a node out of the mesh for good, without losing what it holds.
 */
@Command(
    name = "retire",
    description = {
      "Remove a node for good: drain it, move its last copies, queued results and vote, and revoke it.",
      "A node that is away is only revoked. If the command fails, you can run it again."
    })
public final class RetireCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "NODE", description = "The node's name, id or id prefix.")
  String name = "";

  @Option(
      names = "--force",
      description = "Go on although models or queued results would be lost, or copies stay short.")
  boolean force;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "Fail if placed copies, results or the vote are still moving after this time (default: 5m).")
  String timeout = "5m";

  @Override
  public Integer call() throws Exception {
    Duration limit = NodeDrain.parseTimeout(timeout);
    ResourceKey key;
    String shown;
    PrintWriter out = spec.commandLine().getOut();
    try (PolicyView view = policy.open()) {
      if (Revocation.finish(policy, view, name, out)) {
        return 0;
      }
      PolicyNames names = new PolicyNames(view);
      key = names.enrolled(EnrollmentKind.NODE, name).key();
      shown = names.name(key);
      if (view.snapshot().list(key.kind()).size() == 1) {
        throw new ConfigException(
            shown + " is the last node; to end the mesh, stop it and delete its directory");
      }
      Revocation.avoid(policy.node, view.requireNodes(), key.name());
    }
    PrintWriter progress = policy.json ? spec.commandLine().getErr() : out;
    Retirement retirement = new Retirement(policy.node, key.name(), limit, progress::println);
    Optional<String> remedy = freeMesh(retirement, limit, progress);
    if (remedy.isPresent()) {
      return refuse(shown, remedy.get(), retirement);
    }
    try (PolicyView view = policy.open()) {
      Resource entry = new PolicyNames(view).enrolled(EnrollmentKind.NODE, key.name());
      long version =
          Revocation.ofNode(
              policy,
              view,
              key.name(),
              Revocation.changes(view, entry, shown, RevokedBody.RETIRED));
      CommittedLine.print(key, "Node/" + shown, "retired", version, policy.json, out);
    }
    return 0;
  }

  /** Takes all steps before the revocation. Returns the remedy if one of them stops the command. */
  private Optional<String> freeMesh(Retirement retirement, Duration limit, PrintWriter progress)
      throws IOException, StatusException, InterruptedException {
    List<String> lostModels = retirement.moveModels();
    if (stopsAt(lostModels, progress)) {
      return remedyOfLoss(retirement);
    }
    NodeInfo node = retirement.node().orElse(null);
    QueueRetirement queues =
        node == null ? null : new QueueRetirement(policy, node, limit, progress::println);
    boolean freed = false;
    try {
      List<String> lostResults =
          queues == null ? QueueRetirement.ofUnseenNode(policy) : queues.moveResults();
      if (stopsAt(lostResults, progress)) {
        return remedyOfLoss(retirement);
      }
      if (!retirement.moveVote()) {
        return Optional.of("the other voters would have no majority; see `rhizome policy status`");
      }
      retirement.pause();
      // Other commands may have run meanwhile. The second look at the queues also stops the node's
      // sources again.
      if ((lostModels.isEmpty() && stopsAt(retirement.confirmModels(policy), progress))
          || (queues != null
              && stopsAt(
                  queues.moveResults().stream()
                      .filter(loss -> !lostResults.contains(loss))
                      .toList(),
                  progress))) {
        retirement.resume();
        return remedyOfLoss(retirement);
      }
      freed = true;
      return Optional.empty();
    } finally {
      if (queues != null && !freed) {
        queues.cancel();
      }
    }
  }

  /** Prints losses, and returns whether they stop the command. */
  private boolean stopsAt(List<String> losses, PrintWriter progress) {
    losses.forEach(progress::println);
    return !losses.isEmpty() && !force;
  }

  private static Optional<String> remedyOfLoss(Retirement retirement) {
    return Optional.of(
        (retirement.hasDrained() ? "mend the faults above" : "start it")
            + " and try again, or accept the loss of these models or queued results with --force");
  }

  private int refuse(String shown, String remedy, Retirement retirement) {
    PrintWriter err = spec.commandLine().getErr();
    err.println("rhizome: " + shown + " is not retired: " + remedy);
    if (retirement.hasDrained()) {
      err.println("it stays drained; to keep it: rhizome node drain --undo --on " + shown);
    }
    return ExitStatus.FAILED;
  }
}
