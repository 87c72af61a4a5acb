// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.enrollment.DepartureRules;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Proposals;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.DrainNodeRequest;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.PauseNodeRequest;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.ProposeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A {@link Retirement} that the node's owner asks for. The node's own key signs the calls to the
 * node, and its revocation. An operator's key is needed only to give other nodes a last copy.
 */
public final class Departure {
  /** A node that has just started needs this long to find its peers and voters. */
  private static final Duration CONTACT_LIMIT = Duration.ofSeconds(15);

  /** The wait for the answer to the revocation, which the revocation itself usually cuts off. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(5);

  /** A revoked node hears of it from its peers within a minute. */
  private static final Duration NOTICE_LIMIT = Duration.ofSeconds(70);

  private final PolicyOption policy;
  private final Identity key;
  private final String id;
  private final boolean force;
  private final Consumer<String> print;

  /** The outcome, as the rest of the mesh sees it. */
  public enum Outcome {
    /** The mesh has revoked the node. */
    REVOKED,
    /** The mesh had no other node. */
    LAST_NODE,
    /** The mesh may still count the node as a member. */
    UNTOLD
  }

  /** Prepares the departure of the node that has this key, and that {@code policy} calls. */
  public Departure(PolicyOption policy, Identity key, boolean force, Consumer<String> print) {
    this.policy = policy;
    this.key = key;
    this.force = force;
    this.print = print;
    id = key.nodeId().toString();
    policy.node.operator.signWith(key);
  }

  /**
   * Frees the mesh from the node, and has it revoked. Throws {@link ConfigException} if that would
   * harm the mesh, and the node is then as it was.
   *
   * @param directory holds the files that go with the node
   * @param limit bounds the wait for copies, results and the vote
   * @param revoked tests whether the node has heard of its revocation
   */
  public Outcome run(Path directory, Duration limit, BooleanSupplier revoked)
      throws IOException, StatusException, InterruptedException {
    NodeInfo self = self();
    try (PolicyView view = policy.openExcerpt()) {
      if (view.snapshot().list(EnrollmentKind.NODE.text()).size() == 1) {
        finishWork(self, limit);
        return Outcome.LAST_NODE;
      }
    }
    Retirement.await(CONTACT_LIMIT, () -> revoked.getAsBoolean() || isInContact());
    if (revoked.getAsBoolean()) {
      return Outcome.REVOKED;
    }
    if (!isInContact()) {
      return leaveAlone(self, limit);
    }
    useOperatorKey(directory);
    List<String> engineModels =
        new LastCopies(self, nodes())
            .held().stream().filter(LastCopies::isOfEngine).map(ModelHeld::getName).toList();
    boolean freed = false;
    try {
      Optional<String> remedy =
          new Retirement(policy, id, Retirement.Engines.IGNORE, limit, print).freeMesh(force);
      if (remedy.isPresent() && !force) {
        throw new ConfigException(remedy.get());
      }
      freed = true;
      if (!engineModels.isEmpty()) {
        print.accept(
            "the mesh loses these models with this machine's engines: "
                + String.join(", ", engineModels));
      }
      if (remedy.isPresent()) {
        warnOfFrozenPolicy();
        return Outcome.UNTOLD;
      }
    } finally {
      if (!freed) {
        restore(self);
      }
    }
    return revoke(revoked);
  }

  private NodeInfo self() {
    return nodes().stream()
        .filter(node -> node.getSelf() && node.getNodeId().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new ConfigException(
                "another node answers at "
                    + policy.node.address
                    + "; name this one's address with --node"));
  }

  private List<NodeInfo> nodes() {
    try (NodeClient client = policy.node.connect()) {
      return client.nodes();
    }
  }

  private List<String> voters() {
    try (NodeClient client = policy.node.connect()) {
      return client
          .policyStatus()
          .policyStatus(PolicyStatusRequest.getDefaultInstance())
          .getVotersList();
    }
  }

  /** True if the node reaches another node, and a majority of the voters. */
  private boolean isInContact() {
    List<String> up = nodes().stream().filter(NodeChoice::isUp).map(NodeInfo::getNodeId).toList();
    List<String> voters = voters();
    return up.size() > 1 && voters.stream().filter(up::contains).count() > voters.size() / 2;
  }

  private void finishWork(NodeInfo self, Duration limit) throws IOException, InterruptedException {
    Optional<String> remedy =
        new Retirement(policy, id, Retirement.Engines.IGNORE, limit, print).finishWork(self, force);
    if (remedy.isPresent()) {
      throw new ConfigException(remedy.get());
    }
  }

  /** No model can move, so only its work or a vote that the others need keeps the node. */
  private Outcome leaveAlone(NodeInfo self, Duration limit)
      throws IOException, InterruptedException {
    List<String> voters = voters();
    if (voters.contains(id) && voters.size() < 3) {
      if (!force) {
        throw new ConfigException(
            "the other machines are out of reach, and their policy would be frozen without its vote; start one of them and try again, or use --force");
      }
      warnOfFrozenPolicy();
    }
    finishWork(self, limit);
    print.accept("the mesh is out of reach, so no model has moved");
    return Outcome.UNTOLD;
  }

  private void warnOfFrozenPolicy() {
    print.accept(
        "warning: policy may be frozen without this machine's vote; `rhizome status` on another then names the command that ends it");
  }

  /**
   * Signs with an operator's key if the machine has one. If that is the mesh's only key and goes
   * with the node, makes a recovery code first.
   */
  private void useOperatorKey(Path directory) throws IOException {
    Path own = directory.resolve("operator.key");
    Path file = Files.exists(policy.node.operator.file()) ? policy.node.operator.file() : own;
    if (!Files.isReadable(file)) {
      return;
    }
    Identity operator = Identity.load(file);
    try (PolicyView view = policy.openExcerpt()) {
      if (view.find(EnrollmentKind.OPERATOR.key(operator.nodeId())).isEmpty()) {
        return;
      }
    }
    policy.node.operator.signWith(operator);
    try (PolicyView view = policy.openExcerpt()) {
      if (view.snapshot().list(EnrollmentKind.OPERATOR.text()).size() == 1
          && Files.exists(own)
          && Files.isSameFile(file, own)) {
        RecoveryCode code = RecoveryCode.create();
        RecoveryCodeCommand.commit(policy.node, view, code);
        print.accept(
            "this machine has the mesh's only operator key; on another, run `rhizome operator restore` with this code");
        code.lines().forEach(print);
      }
    }
  }

  /** Undoes the drain and the pause, because an owner without an operator's key could not. */
  private void restore(NodeInfo before) {
    try (NodeClient client = policy.node.connect()) {
      client
          .placement(key)
          .drainNode(
              DrainNodeRequest.newBuilder().setDraining(LastCopies.isDrained(before)).build());
      client
          .adminWithProof(key)
          .pauseNode(
              PauseNodeRequest.newBuilder().setPaused(before.containsLabels("paused")).build());
    } catch (StatusException | StatusRuntimeException e) {
      print.accept("warning: the node may stay drained: " + ErrorText.of(e));
    }
  }

  private Outcome revoke(BooleanSupplier revoked) throws IOException {
    print.accept("telling the mesh; that takes up to a minute");
    try (PolicyView view = policy.openExcerpt();
        NodeClient client = policy.node.connect()) {
      Proposal proposal =
          Proposals.sign(
              key,
              Proof.By.NODE,
              ProposalId.random(new SecureRandom()),
              view.mesh(),
              view.snapshot().version(),
              DepartureRules.changes(
                  view.snapshot(), view.find(EnrollmentKind.NODE.key(id)).orElseThrow()));
      client
          .proposals()
          .withDeadlineAfter(ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS)
          .propose(
              ProposeRequest.newBuilder()
                  .setProposal(ByteString.copyFrom(PolicyCodec.encode(proposal)))
                  .build());
      return Outcome.REVOKED;
    } catch (StatusRuntimeException e) {
      // The revocation may have been committed all the same, and have ended this call.
    }
    Retirement.await(NOTICE_LIMIT, revoked);
    return revoked.getAsBoolean() ? Outcome.REVOKED : Outcome.UNTOLD;
  }
}
