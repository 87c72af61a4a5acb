// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A committed proposal. Immutable.
 *
 * @param version the resulting policy version; versions count records from 1
 * @param id the proposal's id
 * @param author the signer, see {@link Proof#author}
 * @param stampMillis the leader's wall clock in Unix milliseconds; never used to decide a proposal
 * @param changes the changes as proposed, including expected versions; empty at the start of an
 *     epoch, for an endorsement, and if an excerpt leaves them out
 * @param origin the signed proposal; null if the mesh is not protected, or an excerpt leaves it out
 */
public record PolicyRecord(
    long version,
    ProposalId id,
    String author,
    long stampMillis,
    List<Change> changes,
    @Nullable Origin origin) {
  public PolicyRecord {
    changes = List.copyOf(changes);
  }

  /** Creates a record without its signed proposal. */
  public PolicyRecord(
      long version, ProposalId id, String author, long stampMillis, List<Change> changes) {
    this(version, id, author, stampMillis, changes, null);
  }

  /** Returns this record as releases before 0.5 read it. */
  public PolicyRecord withoutOrigin() {
    return new PolicyRecord(version, id, author, stampMillis, changes);
  }

  /** Returns whether this record only marks a recovery. See {@link EpochStatement}. */
  public boolean beginsEpoch() {
    return version % EpochStatement.VERSIONS == 0 && changes.isEmpty();
  }
}
