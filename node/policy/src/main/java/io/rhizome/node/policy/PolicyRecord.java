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

  /**
   * Returns the record of a version that does not concern a leaf. An excerpt that {@linkplain
   * PolicySnapshot#lacksFarNodes lacks far nodes} sends and stores only the last of a run of them.
   */
  public static PolicyRecord blank(long version) {
    return new PolicyRecord(version, new ProposalId(0, version), "", 0, List.of());
  }

  public boolean isBlank() {
    return author.isEmpty() && changes.isEmpty() && origin == null;
  }

  /** Returns whether this record only marks a recovery. See {@link EpochStatement}. */
  public boolean beginsEpoch() {
    return version % EpochStatement.VERSIONS == 0 && changes.isEmpty();
  }
}
