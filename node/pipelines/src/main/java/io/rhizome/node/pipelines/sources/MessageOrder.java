// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.mesh.v1.MessageTerms;

/**
 * Orders a pipeline's messages across nodes and restarts. Thread-safe; does not block.
 *
 * <p>Arrival times cannot do that, because clocks differ and step back. But a broker serves one
 * connection of a session at a time. So the messages of each connection get a term, which is higher
 * than all that the node knows. A term is also at least the time of day of its first message, which
 * orders the terms of nodes that have not heard from each other.
 */
public final class MessageOrder {
  private long latest;
  private long finished;

  /** Returns the term of an arriving message, given that of its connection, or 0 for the first. */
  synchronized long termOfArrival(long connectionTerm, long wallMillis) {
    if (connectionTerm == 0 || connectionTerm < latest) {
      latest = Math.max(latest + 1, wallMillis);
    }
    return latest;
  }

  /** Notes the term of a message that was read from the disk. */
  synchronized void onStored(long term) {
    latest = Math.max(latest, term);
  }

  /** Notes that a message has its result. One that has only started may run again. */
  synchronized void onFinished(long term) {
    finished = Math.max(finished, term);
  }

  /** True if a message of a later term has a result. */
  synchronized boolean isOvertaken(long term) {
    return term < finished;
  }

  /** Returns what the next owner must know. It changes about twice for each connection. */
  public synchronized MessageTerms notes() {
    return MessageTerms.newBuilder().setLatest(latest).setFinished(finished).build();
  }

  /** Adds what another node or an earlier run knew. */
  public synchronized void adopt(MessageTerms notes) {
    latest = Math.max(latest, notes.getLatest());
    finished = Math.max(finished, notes.getFinished());
  }
}
