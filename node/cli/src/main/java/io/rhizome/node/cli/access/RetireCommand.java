// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyNames;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.text.ConfigException;
import java.io.PrintWriter;
import java.time.Duration;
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
      description =
          "Go on although models, jobs or queued results would be lost, or copies stay short.")
  boolean force;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "Fail if placed copies, results or the vote are still moving after this time (default: 5m).")
  String timeout = "5m";

  /** True if the whole site goes, so that the copies which were placed for it are not needed. */
  boolean withSite;

  @Override
  public Integer call() throws Exception {
    return retire(spec.commandLine().getOut());
  }

  /** Retires the node, and returns the exit status. */
  int retire(PrintWriter out) throws Exception {
    Duration limit = NodeDrain.parseTimeout(timeout);
    ResourceKey key;
    String shown;
    try (PolicyView view = policy.openExcerpt()) {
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
    Retirement retirement =
        new Retirement(policy, key.name(), Retirement.Engines.COUNT, limit, progress::println);
    if (withSite) {
      retirement.acceptFewerCopies();
    }
    Optional<String> remedy = retirement.freeMesh(force);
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

  private int refuse(String shown, String remedy, Retirement retirement) {
    PrintWriter err = spec.commandLine().getErr();
    err.println("rhizome: " + shown + " is not retired: " + remedy);
    if (retirement.hasDrained()) {
      err.println("it stays drained; to keep it: rhizome node drain --undo --on " + shown);
    }
    return ExitStatus.FAILED;
  }
}
