// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.identity.enrollment.EnrollmentKind;
import io.rhizome.node.identity.enrollment.RevokedBody;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome retire}: takes a node out of the mesh for good, without losing what it holds. */
@Command(
    name = "retire",
    description = {
      "Remove a node for good: drain it, move its last copies and its vote, and revoke it.",
      "A node that is away is only revoked. If the command fails, you can run it again."
    })
public final class RetireCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(paramLabel = "NODE", description = "The node's name, id or id prefix.")
  String name = "";

  @Option(
      names = "--force",
      description = "Go on although models would be lost or stay short of copies.")
  boolean force;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "Fail if placed copies or the vote are still moving after this time (default: 5m).")
  String timeout = "5m";

  @Override
  public Integer call() throws Exception {
    Duration limit = NodeDrain.parseTimeout(timeout);
    ResourceKey key;
    String shown;
    try (PolicyView view = policy.open()) {
      PolicyNames names = new PolicyNames(view);
      key = names.enrolled(EnrollmentKind.NODE, name).key();
      shown = names.name(key);
      if (view.snapshot().list(key.kind()).size() == 1) {
        throw new ConfigException(
            shown + " is the last node; to end the mesh, stop it and delete its directory");
      }
      Revocation.avoid(policy.node, view.requireNodes(), key.name());
    }
    PrintWriter out = spec.commandLine().getOut();
    PrintWriter progress = policy.json ? spec.commandLine().getErr() : out;
    Retirement retirement = new Retirement(policy.node, key.name(), limit, progress::println);
    List<String> losses = retirement.moveModels();
    losses.forEach(progress::println);
    if (!losses.isEmpty() && !force) {
      String remedy = retirement.hasDrained() ? "mend the faults above" : "start it";
      return refuse(shown, remedy + " and try again, or accept the loss with --force", retirement);
    }
    if (!retirement.moveVote()) {
      return refuse(
          shown,
          "the other voters would have no majority; see `rhizome policy status`",
          retirement);
    }
    retirement.pause();
    try (PolicyView view = policy.open()) {
      Resource entry = new PolicyNames(view).enrolled(EnrollmentKind.NODE, key.name());
      long version =
          Revocation.ofNode(view, Revocation.changes(view, entry, shown, RevokedBody.RETIRED));
      CommittedLine.print(key, "Node/" + shown, "retired", version, policy.json, out);
    }
    return 0;
  }

  private int refuse(String shown, String remedy, Retirement retirement) {
    PrintWriter err = spec.commandLine().getErr();
    err.println("rhizome: " + shown + " is not retired: " + remedy);
    if (retirement.hasDrained()) {
      err.println("it stays drained; to keep it: rhizome drain --undo --on " + shown);
    }
    return ExitStatus.FAILED;
  }
}
