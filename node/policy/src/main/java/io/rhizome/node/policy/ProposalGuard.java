// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/**
 * Authorizes proposals. Every voter checks a proposal before replicating it, whatever its source.
 * Thread-safe. Does not block.
 */
@FunctionalInterface
public interface ProposalGuard {
  /**
   * Checks that the proof authorizes the proposal under the given policy.
   *
   * @throws PolicyException {@code DENIED} or {@code INVALID}
   */
  void check(PolicySnapshot policy, Proposal proposal) throws PolicyException;
}
