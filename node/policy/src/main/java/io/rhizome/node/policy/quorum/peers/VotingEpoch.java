// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import io.rhizome.node.policy.Epochs;
import java.util.function.Supplier;

/**
 * The epoch in which this node votes, if it is a voter.
 *
 * @param epochs the epochs known to this node
 * @param votesIn supplies the label of the local voter's epoch
 */
public record VotingEpoch(Epochs epochs, Supplier<String> votesIn) {
  /** Returns whether a newer epoch is known. If so, the voter is obsolete even if it still runs. */
  boolean isSuperseded() {
    return !votesIn.get().equals(epochs.label());
  }
}
