// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import io.rhizome.gossip.swim.port.MutableSwimCounters;
import io.rhizome.gossip.swim.records.OwnerRecords;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;

/**
 * Verifies the signatures of records and suspect messages, once, when they are new. Invalid ones
 * are ignored and counted.
 */
public final class RecordVerifier {
  /** Maximum number of records per owner, including tombstones. */
  static final int MAX_RECORDS_PER_OWNER = 2_048;

  private final RecordAuthority authority;
  private final MutableSwimCounters counters;

  public RecordVerifier(RecordAuthority authority, MutableSwimCounters counters) {
    this.authority = authority;
    this.counters = counters;
  }

  /** True if an enrolled owner signed the record. */
  public boolean isGenuine(SignedRecord record) {
    return counted(record.isVerifiedBy(authority));
  }

  /** True if an enrolled member signed the suspect message. */
  boolean isGenuine(SuspectMessage suspectMessage) {
    return counted(suspectMessage.isVerifiedBy(authority));
  }

  /**
   * True if a labels or model record of the current boot epoch is new, within the owner's limit and
   * validly signed.
   */
  boolean accepts(SignedRecord record, OwnerRecords held) {
    if (!held.isNewer(record)) {
      return false;
    }
    if (!held.has(record.key()) && held.size() >= MAX_RECORDS_PER_OWNER) {
      counters.recordsOverCap++;
      return false;
    }
    return isGenuine(record);
  }

  private boolean counted(boolean genuine) {
    counters.recordsRejected += genuine ? 0 : 1;
    return genuine;
  }
}
