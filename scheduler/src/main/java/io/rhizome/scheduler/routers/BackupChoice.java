// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Estimate;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.ModelRunTimes;
import io.rhizome.scheduler.NodeView;
import java.util.List;

/**
 * Finds a faster machine that may run a request at the same time as the chosen holder.
 *
 * <p>If run times vary, a slow machine nearby wins the short runs, and a fast one far away wins the
 * long runs. Nobody knows beforehand which kind a request is. For example, a run takes 150 ms on
 * average here, and 15 ms at a hub that is 260 ms away. With exponential run times, the mean and
 * the 99th percentile are 150 and 690 ms here, and 275 and 330 ms at the hub. The first answer of
 * both takes 126 and 330 ms.
 *
 * <p>A backup uses only what is spare: a machine that is less than three quarters full, over a link
 * that is not metered. Speeds are compared by the run times of the requested model. For a node's
 * only model that is {@link Load#steadyServiceNanos}, because the ordinary service time makes an
 * idle node look fast.
 */
final class BackupChoice {
  /** The result if no holder qualifies. */
  static final int NONE = -1;

  /** Equal machines rarely differ by this factor in their steady service times. */
  private static final double MIN_SPEED_RATIO = 1.5;

  /** A smaller gain in the mean run time is not worth the processor time of a second attempt. */
  private static final long MIN_GAIN_NANOS = 20_000_000L;

  /** Leaves a quarter of a machine to the requests that have no other attempt. */
  private static final double MAX_PRESSURE = 0.75;

  /** A backup's round trip exceeds that of the chosen holder by a fifth, plus this time. */
  private static final long MIN_FARTHER_NANOS = 5_000_000L;

  private BackupChoice() {}

  /** Returns the index of the qualifying holder with the lowest estimate, or {@link #NONE}. */
  static int among(
      List<NodeView> holders, Estimate[] estimates, int chosen, String model, ClusterView view) {
    NodeView first = holders.get(chosen);
    long steadyNanos = steadyNanos(first, model, view);
    long ownNanos = steadyNanos == 0 ? first.load().serviceNanos() : steadyNanos;
    if (ownNanos <= MIN_GAIN_NANOS || !isDirect(first)) {
      return NONE;
    }
    long maxNanos = Math.min(ownNanos - MIN_GAIN_NANOS, (long) (ownNanos / MIN_SPEED_RATIO));
    int best = NONE;
    for (int i = 0; i < estimates.length; i++) {
      NodeView node = holders.get(i);
      if (i != chosen
          && isFarther(estimates[i], estimates[chosen])
          && (best == NONE || estimates[i].totalNanos() < estimates[best].totalNanos())
          && isWithin(steadyNanos(node, model, view), maxNanos)
          && isSpare(node, view)) {
        best = i;
      }
    }
    return best;
  }

  /**
   * A faster machine that is no farther away has lost for its load. Besides, hedges repeat the long
   * runs at the less used of two equal neighbours, which makes that one look slow.
   */
  private static boolean isFarther(Estimate backup, Estimate chosen) {
    return backup.networkNanos() - chosen.networkNanos()
        > chosen.networkNanos() / 5 + MIN_FARTHER_NANOS;
  }

  /** Returns 0 if the node's only model has run too rarely, and less if one of several has. */
  private static long steadyNanos(NodeView node, String model, ClusterView view) {
    long nanos = view.modelNanos(node.id(), model);
    return nanos == ModelRunTimes.ONLY_MODEL ? node.load().steadyServiceNanos() : nanos;
  }

  private static boolean isWithin(long steadyNanos, long maxNanos) {
    return steadyNanos > 0 && steadyNanos <= maxNanos;
  }

  /** The links of a relay are not known here, so a holder behind one does not qualify. */
  private static boolean isSpare(NodeView node, ClusterView view) {
    return node.isMeasured()
        && node.load().pressure() < MAX_PRESSURE
        && !view.isMetered(node.id())
        && isDirect(node)
        && view.relays(node.id()).isEmpty();
  }

  private static boolean isDirect(NodeView node) {
    return node.reachability() instanceof Reachability.Direct;
  }
}
