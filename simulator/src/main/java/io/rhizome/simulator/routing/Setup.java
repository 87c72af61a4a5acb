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
 * @param admission true to enable admission control; otherwise queues are in order of arrival
 * @param queueCapacity the maximum number of queued requests per node
 * @param serviceNanos the mean service time on an undisturbed worker of speed 1
 * @param reports how nodes learn the loads of others
 * @param loadNanos the time to load the model from disk
 * @param processingNanos the time that a node needs for each message that it receives
 */
public record Setup(
    List<Spec> nodes,
    Rtt rtt,
    double jitter,
    double loss,
    boolean admission,
    int queueCapacity,
    long serviceNanos,
    Reports reports,
    long loadNanos,
    long processingNanos) {
  /**
   * The load reports of a mesh. With a board, this is the periodic update model of M. Mitzenmacher,
   * "How Useful Is Old Information?", IEEE TPDS 11(1), 2000.
   *
   * @param ageNanos the period in which all nodes renew the load that they report; 0 for always
   * @param board true if each node sees all reported loads; otherwise only messages carry them
   */
  public record Reports(long ageNanos, boolean board) {
    /** Messages carry the current load, as between real nodes. */
    public static final Reports CURRENT = new Reports(0, false);
  }

  public Setup {
    nodes = List.copyOf(nodes);
  }

  /**
   * Creates a setup in which all nodes start with the model loaded, and process messages in no
   * time.
   */
  public Setup(
      List<Spec> nodes,
      Rtt rtt,
      double jitter,
      double loss,
      boolean admission,
      int queueCapacity,
      long serviceNanos,
      Reports reports) {
    this(nodes, rtt, jitter, loss, admission, queueCapacity, serviceNanos, reports, 0, 0);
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
   * @param disturbance the changes of that speed
   * @param region the region name, or empty
   * @param cold true if the node starts with the model on disk only
   */
  public record Spec(
      int workers, double speed, Disturbance disturbance, String region, boolean cold) {
    /** Describes a node with the model loaded. */
    public Spec(int workers, double speed, Disturbance disturbance, String region) {
      this(workers, speed, disturbance, region, false);
    }

    /** Describes a node with the model loaded and no region. */
    public Spec(int workers, double speed, Disturbance disturbance) {
      this(workers, speed, disturbance, "");
    }
  }
}
