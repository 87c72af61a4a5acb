// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicySource.Voting;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Asks one voter for the current voter set.
 *
 * @param done completes when the query ends, with or without an answer
 * @param onAnswer receives the answer
 */
record VoterSetQuery(CompletableFuture<Void> done, Consumer<Voting> onAnswer)
    implements PolicySource.Listener {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Asks each of these nodes once; does not wait for their answers. */
  static void ask(QuorumDependencies ports, Collection<NodeId> nodes, Consumer<Voting> onAnswer) {
    PolicySource source = ports.source();
    for (NodeId node : nodes) {
      CompletableFuture<Void> done = new CompletableFuture<>();
      Runnable cancel = source.follow(node, Long.MAX_VALUE, new VoterSetQuery(done, onAnswer));
      var _ =
          ports
              .runtime()
              .completeOnTimeout(done, null, source.allow(node, TIMEOUT))
              .whenComplete((any, failure) -> cancel.run());
    }
  }

  @Override
  public void onVoting(Voting voting) {
    onAnswer.accept(voting);
    done.complete(null);
  }

  @Override
  public void onImage(PolicyImage image) {}

  @Override
  public void onRecord(PolicyRecord record) {}

  @Override
  public void onEnd(String why) {
    done.complete(null);
  }
}
