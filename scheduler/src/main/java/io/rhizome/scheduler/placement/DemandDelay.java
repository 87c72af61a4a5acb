// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Estimates the delay that a set of copies causes, in seconds for each second of traffic.
 *
 * <p>Each site uses its own copies first, then the nearest ones with spare capacity. A request
 * costs the distance that it travels, or a penalty if no copy has capacity for it.
 */
final class DemandDelay {
  /** The share of a node's cores that placement plans to use. */
  static final double TARGET_UTILIZATION = 0.7;

  /** The share of a saturated node that a copy still gets. Models that need less stay in place. */
  private static final double MIN_SHARE = 0.05;

  /** The cost of a request without capacity; larger than any distance. */
  private static final double UNSERVED_SECONDS = 30;

  /** A copy counts as faster from this ratio of run times on. A lower one may be noise. */
  private static final double MIN_SPEED_RATIO = 1.5;

  private final VersionLedger version;
  private final SiteLedger[] origins;
  private final double[] rates;
  private double totalRate;
  private double slowestSeconds;

  DemandDelay(VersionLedger version) {
    this.version = version;
    origins = version.demand.keySet().toArray(new SiteLedger[0]);
    rates = new double[origins.length];
    int next = 0;
    for (double rate : version.demand.values()) {
      rates[next++] = rate;
      totalRate += rate;
    }
    for (Replica replica : version.replicas.values()) {
      slowestSeconds = Math.max(slowestSeconds, replica.serviceSeconds());
    }
  }

  double requestsPerSecond() {
    return totalRate;
  }

  /** True if the copies on these nodes cannot run all requests. */
  boolean exceedsCapacityOf(List<NodeLedger> nodes) {
    return totalRate > nodes.stream().mapToDouble(this::capacity).sum();
  }

  /** True if requests from every site reach the node without a price or a cap. */
  boolean reachesForFree(NodeLedger node) {
    return Arrays.stream(origins).noneMatch(origin -> origin.link(node.site).isMetered());
  }

  /**
   * The run time that a copy saves its present requests, in seconds for each second, over the
   * fastest of the others. It is 0 unless the copy is clearly faster.
   */
  double savedBySpeed(NodeLedger node, List<NodeLedger> others) {
    Replica own = version.replicas.get(node);
    if (own == null || own.serviceSeconds() == 0) {
      return 0;
    }
    double nextSeconds =
        others.stream()
            .map(version.replicas::get)
            .filter(other -> other != null && other.serviceSeconds() > 0)
            .mapToDouble(Replica::serviceSeconds)
            .min()
            .orElse(0);
    double ratio = nextSeconds / own.serviceSeconds();
    return ratio < MIN_SPEED_RATIO ? 0 : own.busyCores() * (ratio - 1);
  }

  /** The delay with copies on these nodes if demand is multiplied by {@code growth}. */
  double of(List<NodeLedger> nodes, double growth) {
    // The assignment is greedy, so equal sets need an equal order.
    List<NodeLedger> holders = new ArrayList<>(nodes);
    holders.sort(Comparator.comparing(holder -> holder.node.id()));
    double[] spare = new double[holders.size()];
    for (int i = 0; i < spare.length; i++) {
      spare[i] = capacity(holders.get(i));
    }
    double[] remote = new double[origins.length];
    for (int origin = 0; origin < origins.length; origin++) {
      remote[origin] = rates[origin] * growth;
      for (int i = 0; i < spare.length; i++) {
        double taken =
            holders.get(i).site == origins[origin] ? Math.min(spare[i], remote[origin]) : 0;
        spare[i] -= taken;
        remote[origin] -= taken;
      }
    }
    double delay = 0;
    for (int origin = 0; origin < origins.length; origin++) {
      delay += overflow(origins[origin], remote[origin], holders, spare);
    }
    return delay;
  }

  private static double overflow(
      SiteLedger origin, double rate, List<NodeLedger> holders, double[] spare) {
    double delay = 0;
    double left = rate;
    while (left > 0) {
      int nearest = -1;
      double least = UNSERVED_SECONDS;
      for (int i = 0; i < spare.length; i++) {
        double distance = spare[i] > 0 ? origin.distanceSeconds(holders.get(i).site) : least;
        if (distance < least) {
          nearest = i;
          least = distance;
        }
      }
      if (nearest < 0) {
        break;
      }
      double taken = Math.min(left, spare[nearest]);
      spare[nearest] -= taken;
      left -= taken;
      delay += taken * least;
    }
    return delay + left * UNSERVED_SECONDS;
  }

  /**
   * The requests a second that a node can run beside its other models; infinite if no run was
   * measured.
   */
  private double capacity(NodeLedger node) {
    Replica replica = version.replicas.get(node);
    int cores = node.resources().cores();
    double others = node.utilization() - (replica == null ? 0 : replica.busyCores() / cores);
    double seconds =
        replica == null || replica.serviceSeconds() == 0
            ? slowestSeconds
            : replica.serviceSeconds();
    return cores * Math.max(MIN_SHARE, TARGET_UTILIZATION - others) / seconds;
  }
}
