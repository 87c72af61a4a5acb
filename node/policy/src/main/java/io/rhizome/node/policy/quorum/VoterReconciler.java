// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.VotingPolicyStore;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs on the leader: announces the epoch to new members, and adds or removes voters as {@link
 * VoterPlanner} decides. Not thread-safe. Does not block.
 */
final class VoterReconciler {
  private static final Logger log = LoggerFactory.getLogger(VoterReconciler.class);

  private final NodeId self;
  private final VoterPlanner planner;
  private final EpochExchange exchange;
  private final QuorumDependencies ports;
  private final BiConsumer<VotingPolicyStore, List<NodeId>> resign;

  /** Creates a reconciler. It calls {@code resign} with the other voters once it has no vote. */
  VoterReconciler(
      NodeId self,
      VoterPlanner planner,
      EpochExchange exchange,
      QuorumDependencies ports,
      BiConsumer<VotingPolicyStore, List<NodeId>> resign) {
    this.self = self;
    this.resign = resign;
    this.planner = planner;
    this.exchange = exchange;
    this.ports = ports;
  }

  /** Executes the next due step. Call only on the leader. */
  void tick(
      Set<NodeId> usable, PolicyStatus status, PolicySnapshot policy, VotingPolicyStore leading) {
    exchange.announceEpoch(usable, ports.epochs().current().isPresent());
    planner
        .nextStep(status.voters(), DesiredVoterCount.of(policy))
        .ifPresent(step -> {
          if (step instanceof VoterPlanner.Step.Invite invite) {
            log.info("policy: making {} a voter", name(invite.node()));
            ports.invite().accept(invite.node(), new TreeSet<>(status.voters()));
          } else if (step instanceof VoterPlanner.Step.Remove remove) {
            log.warn(
                "policy: {} is no longer a voter: it was revoked, may not vote, or has been gone for long",
                name(remove.node()));
            remove(remove.node(), status, leading);
          } else if (step instanceof VoterPlanner.Step.Retire retire) {
            log.info("policy: the vote of {} is no longer needed", name(retire.node()));
            remove(retire.node(), status, leading);
          }
        });
  }

  /** The node's name and the start of its id. */
  private String name(NodeId node) {
    return ports.enrolled().name(node).orElse("node") + " (" + node.shortName() + ")";
  }

  private void remove(NodeId gone, PolicyStatus status, VotingPolicyStore leading) {
    var _ =
        leading
            .remove(gone)
            .whenComplete((removed, failure) -> {
              if (failure != null) {
                log.warn("cannot remove voter {} yet: {}", name(gone), failure.getMessage());
              } else if (gone.equals(self)) {
                // Only a committed removal lets a voter delete its log.
                resign.accept(
                    leading, status.voters().stream().filter(id -> !id.equals(self)).toList());
              }
            });
  }
}
