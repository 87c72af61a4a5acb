// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.EpochStatement;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The policy recovery operations that the API needs.
 *
 * @param current the newest epoch that this node knows
 * @param order carries out a recovery
 */
public record PolicyRecoveryPort(Supplier<Optional<EpochStatement>> current, Order order) {
  /** Carries out an operator's order. */
  @FunctionalInterface
  public interface Order {
    /**
     * Makes this node the only voter, and returns the initial policy version.
     *
     * @param force allows that although a majority is in reach
     * @param newerFrom the peer whose newer policy to begin with
     */
    CompletionStage<Long> recover(EpochStatement order, boolean force, @Nullable NodeId newerFrom);
  }
}
