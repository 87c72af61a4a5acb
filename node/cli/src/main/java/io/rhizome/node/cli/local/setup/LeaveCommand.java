// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.access.Departure;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.placement.NodeDrain;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.cluster.RevocationNotice;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome leave}: takes this machine out of its mesh, by its owner's wish. */
@Command(
    name = "leave",
    description = {
      "Take this machine out of its mesh for good, and stop its node. Needs no operator key.",
      "Moves its vote and copies first, deletes nothing, and says what stays on disk."
    })
public final class LeaveCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "The node's directory (default: that of `rhizome up`, or of the service).")
  @Nullable Path dir;

  @Option(
      names = "--force",
      description =
          "Leave although the mesh loses stored models, jobs, queued results or its majority.")
  boolean force;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "Fail if placed copies, results or the vote are still moving after this time (default: 5m).")
  String timeout = "5m";

  @Override
  public Integer call() throws IOException, InterruptedException {
    Duration limit = NodeDrain.parseTimeout(timeout);
    PrintWriter out = spec.commandLine().getOut();
    Consumer<String> print = (policy.json ? spec.commandLine().getErr() : out)::println;
    try (LocalNode node = LocalNode.find(dir, print)) {
      NodeId id = NodeSealing.nodeId(node.config().data());
      Departure.Outcome outcome = depart(node, id, limit, print);
      print.accept(describe(outcome, id.shortName()));
      node.stopForGood();
      NodeRemains remains = NodeRemains.setAside(node.directory());
      remains.describe(outcome, System.getenv()).forEach(print);
      if (policy.json) {
        out.println(
            Json.document(
                Json.MAPPER
                    .createObjectNode()
                    .put("node_id", id.toString())
                    .put("outcome", outcome.name().toLowerCase(Locale.ROOT))
                    .put("directory", remains.directory().toString())));
      }
    }
    return 0;
  }

  private Departure.Outcome depart(
      LocalNode node, NodeId id, Duration limit, Consumer<String> print)
      throws InterruptedException {
    NodeConfig config = node.config();
    BooleanSupplier revoked = () -> RevocationNotice.isSavedIn(config.data(), id);
    if (revoked.getAsBoolean()) {
      return Departure.Outcome.REVOKED;
    }
    try {
      Identity key =
          Identity.load(
              config.data().resolve("identity/node.key"), NodeSealing.key(config, System.getenv()));
      String address = node.start();
      // RHIZOME_NODE may name another machine.
      if (!spec.commandLine().getParseResult().hasMatchedOption("--node")) {
        policy.node.address = address;
      }
      return new Departure(policy, key, force, print).run(node.directory(), limit, revoked);
    } catch (IOException | StatusException | StatusRuntimeException | ConfigException e) {
      String reason = ErrorText.of(e);
      if (!force) {
        throw new ConfigException(
            "this machine has not left: "
                + reason
                + (reason.contains("--force")
                    ? ""
                    : "; to leave without telling the mesh, use --force"),
            e);
      }
      print.accept("warning: " + reason);
      return Departure.Outcome.UNTOLD;
    }
  }

  private static String describe(Departure.Outcome outcome, String id) {
    return switch (outcome) {
      case REVOKED ->
          "this machine has left the mesh; if you give it away, an operator should run `rhizome mesh rotate-key`";
      case LAST_NODE -> "this was the last machine, so the mesh has ended";
      case UNTOLD ->
          "this machine has left, but the mesh may still list it; an operator ends that with `rhizome node retire %s --force`"
              .formatted(id);
    };
  }
}
