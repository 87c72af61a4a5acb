// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a node that has lost its log, and whose copy names no other voter, may begin a
 * new log with that copy. The copy may be older than the voters' last change, so every other
 * enrolled node must confirm it. On the policy thread only.
 */
final class SingleVoterCheck {
  private static final Logger log = LoggerFactory.getLogger(SingleVoterCheck.class);

  private final NodeId self;
  private final QuorumDependencies ports;
  private final EpochExchange exchange;
  private final PolicyStores stores;
  private final Executor thread;
  private boolean running;
  private boolean warned;

  SingleVoterCheck(
      NodeId self,
      QuorumDependencies ports,
      EpochExchange exchange,
      PolicyStores stores,
      Executor thread) {
    this.self = self;
    this.ports = ports;
    this.exchange = exchange;
    this.stores = stores;
    this.thread = thread;
  }

  /**
   * Asks the other nodes, unless that is under way. Follows the voters that they know, or else
   * confirms.
   */
  void start(Runnable confirm) {
    PolicySnapshot copy = stores.follower().snapshot();
    Enrollments enrolled = Enrollments.of(copy);
    if (running || !enrolled.isNode(self)) {
      return;
    }
    running = true;
    List<NodeId> others =
        enrolled.nodes().stream().map(Roster.Entry::id).filter(id -> !id.equals(self)).toList();
    Map<NodeId, Member> members = ports.membership().get().members();
    List<NodeId> usable =
        others.stream()
            .filter(id ->
                Optional.ofNullable(members.get(id))
                    .filter(member -> member.status().usable())
                    .isPresent())
            .toList();
    var _ =
        exchange
            .askAll(usable)
            .thenAcceptAsync(
                answers -> {
                  running = false;
                  if (stores.follower().status().voters().equals(List.of(self))) {
                    onAnswers(answers, others.size(), copy, confirm);
                  }
                },
                thread);
  }

  private void onAnswers(
      List<PeerPolicy> answers, int others, PolicySnapshot copy, Runnable confirm) {
    // A peer's word is no proof, so only the signed lists that this node has signed lead it to
    // others.
    if (answers.stream().flatMap(answer -> answer.voters().stream()).allMatch(self::equals)
        && !copy.isExcerpt()
        && answers.size() == others
        && answers.stream().allMatch(answer -> answer.version() <= copy.version())) {
      confirm.run();
    } else if (!warned) {
      warned = true;
      log.warn(
          "this node had the only vote on policy and has lost its log; it begins a new one once all other nodes confirm its copy, or after `rhizome policy recover --from NODE`");
    }
  }
}
