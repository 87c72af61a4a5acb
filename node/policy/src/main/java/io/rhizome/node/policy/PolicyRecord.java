// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.List;

/**
 * A committed proposal. Immutable.
 *
 * @param version the resulting policy version; versions count records from 1
 * @param id the proposal's id
 * @param author the signer, see {@link Proof#author}
 * @param stampMillis the leader's wall clock in Unix milliseconds; never used to decide a proposal
 * @param changes the changes as proposed, including expected versions; empty at the start of an
 *     epoch, and if an excerpt leaves them out
 */
public record PolicyRecord(
    long version, ProposalId id, String author, long stampMillis, List<Change> changes) {
  public PolicyRecord {
    changes = List.copyOf(changes);
  }

  /** Returns whether this record only marks a recovery. See {@link EpochStatement}. */
  public boolean beginsEpoch() {
    return version % EpochStatement.VERSIONS == 0 && changes.isEmpty();
  }
}
