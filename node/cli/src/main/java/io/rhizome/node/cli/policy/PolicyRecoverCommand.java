// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.members.RightsLabels;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.RecoverRequest;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome policy recover}: starts a new epoch with one node as the only voter. */
@Command(
    name = "recover",
    description =
        "Recover from the permanent loss of a majority of voters, or after they were restored from a backup. One node becomes the only"
            + " voter, with its copy of policy. The old voters are ignored even if they return, "
            + "and changes that only they had are lost. Without an operator key, it asks for the recovery code, and makes one.")
final class PolicyRecoverCommand implements Callable<Integer> {
  private static final long LIMIT_SECONDS = 90;

  /** The node may first fetch policy over a thin link. */
  private static final long FETCH_SECONDS = 300;

  private static final int WRITE_ATTEMPTS = 5;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Option(
      names = "--from",
      required = true,
      paramLabel = "NODE",
      description = "The new voter's name, id or id prefix; see: rhizome policy status.")
  String from = "";

  @Option(
      names = "--lose-newer",
      description = "Recover even if another reachable node has a newer policy version.")
  boolean loseNewer;

  @Option(
      names = "--take-newer",
      description =
          "Begin with the newest policy in reach, which the new voter verifies. The default if the voters have lost their logs.")
  boolean takeNewer;

  @Option(names = "--dry-run", description = "Say what the recovery would do, and change nothing.")
  boolean dryRun;

  @Option(
      names = "--from-excerpt",
      description =
          "Recover even from a node at a leaf. Join tokens, and certificates that their nodes have not installed, are lost.")
  boolean fromExcerpt;

  @Option(
      names = "--expel-unknown",
      description =
          "With --from-excerpt: expel the nodes of other leaves that this leaf has not met.")
  boolean expelUnknown;

  @Option(
      names = "--force",
      description = "Recover even if a majority is in reach, for nodes that refuse its policy.")
  boolean force;

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    OperatorRestore restore =
        Files.exists(node.operator.file())
            ? null
            : OperatorRestore.begin(node, spec.commandLine().getErr());
    // The code itself signs the epoch, because voters that return know no key that is made now.
    Identity key = node.operator.load();
    try (NodeClient client = node.connect()) {
      PolicyStatuses all = PolicyStatuses.ask(node, client);
      NodeInfo chosen = NodeChoice.choose(all.nodes(), from);
      PolicyStatusResponse status = all.answers().get(chosen.getNodeId());
      if (status == null) {
        throw new ConfigException(
            "node %s does not answer at %s; choose one that does: `rhizome policy status`"
                .formatted(NodeChoice.name(chosen), chosen.getApiAddress()));
      }
      boolean done =
          !force
              && status.getEpoch() == all.epoch()
              && status.getEpochNode().equals(chosen.getNodeId())
              && status.getVersion()
                  >= Math.max(all.newest(), all.epoch() * EpochStatement.VERSIONS)
              && !status.getRole().equals("FOLLOWER")
              && all.quorumProblem().isEmpty()
              && restore == null;
      if (done) {
        spec.commandLine()
            .getOut()
            .println(
                json
                    ? describe(NodeChoice.name(chosen), all.epoch(), status.getVersion())
                    : "policy is recovered from %s already, in epoch %d"
                        .formatted(NodeChoice.name(chosen), all.epoch()));
        return 0;
      }
      String newerFrom = chooseNewer(all, chosen, status);
      announce(all, chosen, newerFrom.isEmpty() ? chosen.getNodeId() : newerFrom);
      if (dryRun) {
        return 0;
      }
      long version = recover(chosen, status.getMesh(), all.epoch() + 1, key, newerFrom);
      print(NodeChoice.name(chosen), all.epoch() + 1, version);
      if (RightsLabels.read(chosen).vote() != Vote.YES) {
        grantVote(chosen, key);
      }
      if (restore != null) {
        (json ? spec.commandLine().getErr() : spec.commandLine().getOut())
            .println(
                repeat(restore::enrollKey, "no operator key was made", "rhizome operator restore")
                    .text());
      }
      return 0;
    }
  }

  /** The signed epoch lets others follow the node. This makes its enrollment say so too. */
  private void grantVote(NodeInfo chosen, Identity key) throws IOException, InterruptedException {
    String name = NodeChoice.name(chosen);
    ResourceKey enrollment = EnrollmentKind.NODE.key(chosen.getNodeId());
    long _ =
        repeat(
            () -> {
              try (PolicyView view =
                  PolicyView.read(node, key, CallRetries.sleeping(line -> {}), true)) {
                Resource old = view.find(enrollment).orElseThrow();
                Roster.Entry entry = EntryBody.parse(enrollment, old.body());
                String body = EntryBody.of(entry.withRights(entry.rights().withVote(Vote.YES)));
                return view.propose(List.of(Change.put(enrollment, body, old.version())));
              }
            },
            "its node has no right to vote",
            "rhizome node rights " + name + " --vote");
    spec.commandLine()
        .getErr()
        .println(
            "note: %s had no right to vote, and has it now. Once other nodes may vote, take it back: rhizome node rights %1$s --no-vote"
                .formatted(name));
  }

  private interface Write<T> {
    T run() throws IOException, InterruptedException;
  }

  /** Repeats a write, because the called node may take seconds to follow the new voter. */
  private static <T> T repeat(Write<T> write, String lack, String remedy)
      throws IOException, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return write.run();
      } catch (StatusRuntimeException e) {
        if (attempt == WRITE_ATTEMPTS) {
          throw new ConfigException(
              "policy is recovered, but %s (%s); run `%s`".formatted(lack, ErrorText.of(e), remedy),
              e);
        }
        TimeUnit.SECONDS.sleep(attempt);
      }
    }
  }

  /**
   * Returns the id of the node whose newer policy to begin with; empty for the chosen one's own.
   */
  private String chooseNewer(PolicyStatuses all, NodeInfo chosen, PolicyStatusResponse status) {
    if (loseNewer || status.getVersion() >= all.newest()) {
      return "";
    }
    // Only a leaf that lacks far nodes reports skipped versions.
    Map.Entry<String, PolicyStatusResponse> newest =
        all.answers().entrySet().stream()
            .filter(entry -> entry.getValue().getVersion() == all.newest())
            .min(Comparator.comparing(entry -> entry.getValue().hasSkippedVersions()))
            .orElseThrow();
    boolean possible = status.getProtected();
    if (possible && (takeNewer || all.haveVotersLostLogs())) {
      return newest.getKey();
    }
    String name = all.name(newest.getKey());
    throw new ConfigException(
        "node %s has policy version %d, node %s has %d: use --from %s, %sor --lose-newer"
            .formatted(
                NodeChoice.name(chosen),
                status.getVersion(),
                name,
                all.newest(),
                name,
                possible ? "--take-newer, " : ""));
  }

  private void announce(PolicyStatuses all, NodeInfo chosen, String source) {
    PrintWriter out = dryRun && !json ? spec.commandLine().getOut() : spec.commandLine().getErr();
    PolicyStatusResponse status = Objects.requireNonNull(all.answers().get(source));
    out.println(
        "%s will be the only voter, with policy version %d of %s"
            .formatted(NodeChoice.name(chosen), status.getVersion(), all.name(source)));
    if (status.hasSkippedVersions() && !source.equals(chosen.getNodeId())) {
      out.println(
          "that node is at a leaf: join tokens are lost, and so are nodes that joined after the backup and that it has not met");
    }
    List<String> silent =
        all.nodes().stream()
            .filter(each -> !all.answers().containsKey(each.getNodeId()))
            .map(NodeChoice::name)
            .toList();
    if (!silent.isEmpty()) {
      out.println(
          "these nodes follow when they return, and changes that only they have are lost, except revocations: "
              + String.join(", ", silent));
    }
    out.flush();
  }

  private long recover(NodeInfo chosen, String mesh, long number, Identity key, String newerFrom) {
    NodeId id = NodeId.parse(chosen.getNodeId());
    EpochStatement unsigned = new EpochStatement(mesh, number, id, key.nodeId(), Bytes.EMPTY);
    Bytes signature = Bytes.of(key.sign(unsigned.signedBytes().toArray()));
    EpochStatement order = new EpochStatement(mesh, number, id, key.nodeId(), signature);
    try (NodeClient target = node.connectTo(chosen)) {
      return target
          .policyWithProof(key)
          .withDeadlineAfter(
              LIMIT_SECONDS + (newerFrom.isEmpty() ? 0 : FETCH_SECONDS), TimeUnit.SECONDS)
          .recover(
              RecoverRequest.newBuilder()
                  .setTakesExcerpt(fromExcerpt)
                  .setExpelsUnknown(expelUnknown)
                  .setForce(force)
                  .setNewerFrom(newerFrom)
                  .setEpoch(ByteString.copyFrom(PolicyCodec.encode(order)))
                  .build())
          .getVersion();
    }
  }

  private void print(String name, long epoch, long version) {
    var out = spec.commandLine().getOut();
    if (json) {
      out.println(describe(name, epoch, version));
      return;
    }
    out.println("node " + name + " is the only voter in epoch " + epoch);
    out.println("policy version " + version);
    out.println("other nodes now follow it, and are promoted to voters once they are stable");
  }

  private static Object describe(String name, long epoch, long version) {
    return Json.document(
        Json.MAPPER
            .createObjectNode()
            .put("node", name)
            .put("epoch", epoch)
            .put("version", version));
  }
}
