// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import java.io.IOException;
import java.util.List;

/** The way from a queue to its receiver. One thread at a time calls it. */
public interface Outlet extends AutoCloseable {
  /** The most records of the next message. */
  int batchSize();

  /** Returns how many of these records, from the first on, may leave now as one message. */
  default int countDue(List<byte[]> records) throws IOException {
    return records.size();
  }

  /**
   * Sends records as one message. Blocks.
   *
   * @throws IOException if the receiver gave no answer; the exception's message holds no secret
   */
  Receipt deliver(List<byte[]> records) throws IOException, InterruptedException;

  /** Releases the connection. A later delivery opens another. */
  @Override
  default void close() {}
}
