// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import org.jspecify.annotations.Nullable;

/**
 * The state of one node as seen by a router.
 *
 * @param id the node's id
 * @param standing the node's health
 * @param reachability the path from the local node
 * @param rttNanos round-trip time; 0 for the local node, -1 if unknown
 * @param transferNanosPerKib additional latency per KiB of request; 0 if unknown
 * @param load the last reported load plus the requests sent since
 * @param loadAgeNanos the age of that report; 0 for the local node, {@link Long#MAX_VALUE} if there
 *     is none
 * @param outstanding unfinished requests from the local node
 * @param place the node's location
 */
public record NodeView(
    NodeId id,
    Standing standing,
    Reachability reachability,
    long rttNanos,
    long transferNanosPerKib,
    Load load,
    long loadAgeNanos,
    int outstanding,
    Place place) {
  /** The round-trip time assumed until one is measured, typical of a nearby site. */
  public static final long UNKNOWN_RTT_NANOS = 1_000_000;

  private static final double BYTES_PER_KIB = 1024;

  /** A node's health according to membership and request outcomes. */
  public enum Standing {
    /** Healthy. */
    WELL("well"),
    /** Suspected by the failure detector. Used only if no healthy node can serve. */
    SUSPECT("suspect"),
    /** Ejected after consecutive failures. Used only if no healthy node can serve. */
    EJECTED("ejected");

    private final String text;

    Standing(String text) {
      this.text = text;
    }

    /** The display name. */
    public String text() {
      return text;
    }
  }

  /** Creates the view of the local node. */
  public static NodeView here(NodeId id, Load load, Place place) {
    return new NodeView(id, Standing.WELL, Reachability.DIRECT, 0, 0, load, 0, 0, place);
  }

  /** Creates the view of a peer from membership data alone, without a load report. */
  public static NodeView unheard(
      NodeId id, boolean suspect, Reachability reachability, long rttNanos, Place place) {
    Standing standing =
        suspect && !(reachability instanceof Reachability.Direct)
            ? Standing.SUSPECT
            : Standing.WELL;
    return new NodeView(
        id, standing, reachability, rttNanos, 0, Load.UNKNOWN, Long.MAX_VALUE, 0, place);
  }

  /** Returns this node for a request with that work; unchanged if the cost is unknown. */
  public NodeView forWork(@Nullable Cost cost, long work) {
    return cost == null
        ? this
        : new NodeView(
            id,
            standing,
            reachability,
            rttNanos,
            transferNanosPerKib,
            cost.applyTo(load, work),
            loadAgeNanos,
            outstanding,
            place);
  }

  /** True if the node is suspected, ejected or unreachable. */
  public boolean isDoubted() {
    return standing != Standing.WELL || reachability instanceof Reachability.None;
  }

  /** True if a request would start at once. */
  public boolean hasFreeSlot() {
    return load.inFlight() < load.limit() && load.queueNanos() == 0;
  }

  /**
   * True if the round trip and the service time are known. Otherwise the {@link #estimate} counts
   * them as almost nothing, so it must not take a request from a local holder with a free slot.
   */
  public boolean isMeasured() {
    return rttNanos >= 0 && load.serviceNanos() > 0;
  }

  /** Estimates the latency of a request of the given size on this node. */
  public Estimate estimate(long bytes) {
    long network = rttNanos < 0 ? UNKNOWN_RTT_NANOS : rttNanos;
    double transfer = (double) transferNanosPerKib * bytes / BYTES_PER_KIB;
    return new Estimate(network, (long) (transfer + 0.5), load.queueNanos(), load.serviceNanos());
  }
}
