// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.List;

/**
 * The configuration of a routing mesh.
 *
 * @param nodes the nodes, by number
 * @param rtt the round trips between nodes
 * @param jitter the maximum extra delay of a message, as a share of the latency
 * @param loss the share of messages that need a retransmission
 * @param admission true to enable admission control; otherwise queues are unbounded
 * @param queueCapacity the maximum number of queued requests per node
 * @param serviceNanos the mean service time on an undisturbed worker of speed 1
 * @param board the refresh period of the load board; 0 for always current, negative for no board
 * @param loadNanos the time to load the model from disk
 */
public record Setup(
    List<Spec> nodes,
    Rtt rtt,
    double jitter,
    double loss,
    boolean admission,
    int queueCapacity,
    long serviceNanos,
    long board,
    long loadNanos) {
  /** Disables the load board, so that nodes learn loads only from messages. */
  public static final long NO_BOARD = -1;

  public Setup {
    nodes = List.copyOf(nodes);
  }

  /** Creates a setup in which all nodes start with the model loaded. */
  public Setup(
      List<Spec> nodes,
      Rtt rtt,
      double jitter,
      double loss,
      boolean admission,
      int queueCapacity,
      long serviceNanos,
      long board) {
    this(nodes, rtt, jitter, loss, admission, queueCapacity, serviceNanos, board, 0);
  }

  /** Returns true if any node starts cold, which enables loading on demand. */
  boolean loadsOnDemand() {
    return nodes.stream().anyMatch(Spec::cold);
  }

  /** Round trips. */
  public interface Rtt {
    /** Returns the round trip between two nodes; 0 from a node to itself. */
    long nanos(int from, int to);
  }

  /**
   * The configuration of a node.
   *
   * @param workers the number of concurrent runs; 0 for a node that only routes
   * @param speed the speed of each worker
   * @param disturbance the background load
   * @param region the region name, or empty
   * @param cold true if the node starts with the model on disk only
   */
  public record Spec(
      int workers, double speed, Antagonist disturbance, String region, boolean cold) {
    /** Describes a node with the model loaded. */
    public Spec(int workers, double speed, Antagonist disturbance, String region) {
      this(workers, speed, disturbance, region, false);
    }

    /** Describes a node with the model loaded and no region. */
    public Spec(int workers, double speed, Antagonist disturbance) {
      this(workers, speed, disturbance, "");
    }
  }
}
