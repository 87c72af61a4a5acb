// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import java.util.concurrent.atomic.LongAdder;

/** Counts the model bytes exchanged with peers since node start. Thread-safe. */
public final class TransferCounters {
  private final LongAdder fetched = new LongAdder();
  private final LongAdder served = new LongAdder();

  /** Counts bytes received from a peer. */
  public void addFetched(long bytes) {
    fetched.add(bytes);
  }

  /** Counts bytes read for a peer. */
  public void addServed(long bytes) {
    served.add(bytes);
  }

  /** Bytes that came from peers. */
  public long fetchedBytes() {
    return fetched.sum();
  }

  /** Bytes that went to peers. */
  public long servedBytes() {
    return served.sum();
  }
}
