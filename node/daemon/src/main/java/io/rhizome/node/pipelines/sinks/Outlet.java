// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Delivers results to a destination. One thread calls it. */
interface Outlet extends AutoCloseable {
  /** The most results of one {@link #deliver}. */
  int batchSize();

  /**
   * Delivers results. Blocks.
   *
   * @return the reason if the destination will never take them
   * @throws IOException if they must be sent again; the message holds no secret
   */
  Optional<String> deliver(List<byte[]> results) throws IOException, InterruptedException;

  /** Releases the connection. A later delivery opens another. */
  @Override
  default void close() {}
}
