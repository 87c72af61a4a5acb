// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Traffic;
import java.util.List;

/**
 * The queues and the dropped messages of a run. Times count from the end of the warm-up.
 *
 * @param periodNanos the time between two samples of the queues
 * @param queues the queues that were not empty at each sample
 * @param omitted the samples and drops that came after a million others of their kind
 * @param warmUpTooShort true if a node knew no holder for a measured request, or no path to one,
 *     before any fault or change of the graph
 */
public record MeshHistory(
    long periodNanos,
    List<QueueLength> queues,
    List<Drop> drops,
    long omitted,
    boolean warmUpTooShort) {
  /** The places in which something waits. */
  public enum Place {
    /** Messages that wait at a site for one of its links. */
    LINK,
    /** Messages that wait at a site, whose router of next hops has chosen no link for them. */
    SITE,
    /** Messages that wait for the downlink of a site. */
    DOWNLINK,
    /** Requests that wait for the workers or the engines of a node. */
    NODE
  }

  /**
   * One sample of one queue.
   *
   * @param to the other end of a link; else empty
   * @param node empty unless the queue is that of a node
   * @param bytes the payloads of the messages; 0 for a node
   */
  public record QueueLength(
      long nanos, Place place, String site, String to, String node, int length, long bytes) {}

  /**
   * A message that did not reach the next site.
   *
   * @param site the last site that it reached
   * @param to the other end of the link that it was given to; else empty
   * @param request the number of its request; negative if that is not among the results
   */
  public record Drop(
      long nanos,
      String site,
      String to,
      Traffic kind,
      long bytes,
      DropReason reason,
      long request) {}
}
