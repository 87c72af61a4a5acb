// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.daemon.migration.Migrations;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.node.policy.enrollment.SuccessionRules;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.quorum.VoterDirectory;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.PolicyStatusResponse;
import io.rhizome.v1.ProposeRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rhizome node replace-key}: replaces a node's key with a proposal signed by the old key.
 * Each step is idempotent, so the command can be rerun after a lost response or a crash.
 */
@Command(
    name = "replace-key",
    description = "Replace the key of a stopped node. The node keeps its name and labels.")
public final class ReplaceKeyCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Parameters(paramLabel = "DIR", description = "The node's directory.")
  Path dir = Path.of("");

  @Override
  public Integer call() throws IOException {
    Path keyFile = dir.resolve("identity").resolve("node.key");
    Path nextFile = dir.resolve("identity").resolve("node.key.next");
    if (!Files.isDirectory(dir)) {
      throw new ConfigException(dir + " is not a node directory");
    }
    DirectoryLock lock = DirectoryLock.acquire(dir);
    try (NodeClient client = node.connect()) {
      DiskSeal seal =
          NodeSealing.isSealed(dir)
              ? NodeSealing.key(
                  NodeConfig.load(dir.resolve(NodeConfig.FILE), System.getenv(), new TreeMap<>()),
                  System.getenv())
              : DiskSeal.NONE;
      Identity old = Identity.load(keyFile, seal);
      StateDirectory state = NodeFiles.open(dir, seal);
      Migrations.run(state, seal);
      StateDirectory policy = state.in("policy");
      EnrollmentFile file = new EnrollmentFile(policy);
      Enrollments known =
          file.load()
              .orElseThrow(
                  () -> new ConfigException(dir + ": the node has not been in a mesh yet; run it"));
      PolicyStatusResponse status = askAnotherNode(client);
      List<NodeId> voters = otherVoters(status, old.nodeId());
      // Reused across attempts, because the mesh may already have committed this key.
      Identity next = Identity.loadOrCreate(nextFile, seal);
      long version = status.getVersion();
      if (!known.isNode(next.nodeId())) {
        Proposal replacing = proposal(known, status.getVersion(), old, next);
        version =
            client
                .proposals()
                .propose(
                    ProposeRequest.newBuilder()
                        .setProposal(ByteString.copyFrom(PolicyCodec.encode(replacing)))
                        .build())
                .getVersion();
        file.save(known.withSuccessor(old.nodeId(), next.publicKey()));
      }
      resetToFollower(policy, voters);
      if (seal.hasKey()) {
        NodeSealing.saveNodeId(dir, next.nodeId());
      }
      DurableFiles.forceAndRename(nextFile, keyFile);
      CommittedLine.print(
          EnrollmentKind.NODE.key(next.nodeId()),
          "replaces " + old.nodeId().shortName(),
          version,
          false,
          spec.commandLine().getOut());
      return 0;
    } finally {
      lock.close();
    }
  }

  /** The usual advice for an unreachable node is to start it, but this one must stay stopped. */
  private static PolicyStatusResponse askAnotherNode(NodeClient client) {
    try {
      return client.policyStatus().policyStatus(PolicyStatusRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      if (!(e.getCause() instanceof ConnectException refused)) {
        throw e;
      }
      throw new ConfigException(
          "no node answers (%s); leave this node stopped, and name another running one with --node. The only voter of a mesh cannot replace its key"
              .formatted(refused.getMessage()));
    }
  }

  private static List<NodeId> otherVoters(PolicyStatusResponse status, NodeId old) {
    List<NodeId> voters =
        status.getVotersList().stream()
            .map(NodeId::parse)
            .filter(voter -> !voter.equals(old))
            .toList();
    if (voters.isEmpty()) {
      throw new ConfigException(
          "this node is the only voter; let another node join and become a voter first");
    }
    return voters;
  }

  /** Resets the node to a follower. Voter status belongs to the old key and is removed with it. */
  private static void resetToFollower(StateDirectory policy, List<NodeId> voters)
      throws IOException {
    FollowerPolicyStore.saveCopy(PolicyCopyFile.copyIn(policy), voters, PolicyImage.EMPTY);
    VoterDirectory votes = VoterDirectory.in(policy);
    if (votes.exists()) {
      votes.delete();
    }
  }

  private static Proposal proposal(Enrollments known, long basis, Identity old, Identity next) {
    Resource resource = known.policy().resources().get(EnrollmentKind.NODE.key(old.nodeId()));
    if (resource == null) {
      throw new ConfigException(
          "node %s is not enrolled according to its local copy of policy"
              .formatted(old.nodeId().shortName()));
    }
    Roster.Entry entry = EntryBody.parse(resource.key(), resource.body());
    return Proposals.sign(
        old,
        Proof.By.NODE,
        idOf(next),
        known.mesh().orElseThrow(),
        Math.max(basis, known.policy().version()),
        SuccessionRules.changes(entry, resource.version(), next.publicKey()));
  }

  /**
   * Derives the proposal id from the new, still unpublished key, so that retries use the same id.
   */
  private static ProposalId idOf(Identity next) {
    ByteBuffer key = ByteBuffer.wrap(next.nodeId().bytes());
    return new ProposalId(key.getLong(), key.getLong());
  }
}
