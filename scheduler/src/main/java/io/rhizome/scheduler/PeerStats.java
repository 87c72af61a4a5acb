// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Request statistics for one peer: reported load, network round-trip time and outstanding requests.
 * Thread-safe.
 */
final class PeerStats {
  /** Load reports and transfer samples expire after this time. */
  private static final long LOAD_AGE_NANOS = 1_000_000_000L;

  /** Half-life of stale service and transfer times. */
  private static final long HALVING_NANOS = 1_000_000_000L;

  /**
   * The time without a report that counts as one unit of a model's idle time. The peer has probably
   * served other nodes meanwhile, and would otherwise look the faster the less this node hears of
   * it.
   */
  private static final int UNHEARD_PER_IDLE = 10;

  /** A peer is asked for its load at most this often. */
  private static final long ASK_NANOS = 100_000_000L;

  /** Smaller requests measure the round-trip time; larger ones measure bandwidth. */
  private static final long LARGE_BYTES = 64 << 10;

  private static final double KIB = 1024;
  private static final double SMOOTHING = 0.2;

  /** The weight of the service time in one response, which is itself a mean of 20 runs. */
  private static final double STEADY_SMOOTHING = 0.02;

  /** Has a lock of its own. */
  final RecentRejections refusals = new RecentRejections();

  private final RoundTripEstimate roundTrip = new RoundTripEstimate();
  private double transferNanosPerKib;
  private long transferredAtNanos;
  private Load load = Load.UNKNOWN;
  private long loadAtNanos;
  private boolean hasLoad;
  private long decayFromNanos;
  private long steadyServiceNanos;
  private long directReportAtNanos;
  private boolean hasDirectReport;
  private int outstanding;
  private int outstandingAtReport;
  private long askedAtNanos;
  private boolean asked;

  /** The reported run times of models. The one that was used longest ago comes first. */
  private final Map<String, Long> modelTimes = new LinkedHashMap<>(2, 0.75f, true);

  /** The reported costs of the models in {@link #modelTimes}. */
  private final Map<String, ReportedCost> costs = new LinkedHashMap<>(2);

  private record ReportedCost(Cost cost, long atNanos) {}

  /** The model that the latest report named as the peer's only one. */
  private @Nullable String onlyModel;

  synchronized void onSent() {
    outstanding++;
  }

  /** Records that a request completed or was abandoned. */
  synchronized void onEnded() {
    outstanding = Math.max(0, outstanding - 1);
  }

  /** Records a request's round-trip time, excluding the time spent on the peer. */
  synchronized void onNetwork(long nowNanos, long network, long bytes) {
    long nanos = Math.max(0, network);
    if (bytes < LARGE_BYTES) {
      roundTrip.onRequest(nowNanos, nanos);
    } else {
      double beyond = (double) Math.max(0, nanos - roundTrip.lastNanos());
      boolean fresh = isFresh(transferNanosPerKib > 0, transferredAtNanos, nowNanos);
      transferNanosPerKib = smoothed(fresh, transferNanosPerKib, beyond / (bytes / KIB));
      transferredAtNanos = nowNanos;
    }
  }

  /** Records a request that was abandoned without a response, this long after it was sent. */
  synchronized void onAbandoned(long nowNanos, long elapsed, long bytes) {
    // Subtract in two steps: a peer may report any times, and their sum could overflow.
    long network = Math.max(0, elapsed - load.queueNanos());
    network -= Math.min(network, load.serviceNanos());
    if (bytes < LARGE_BYTES) {
      roundTrip.onAbandoned(nowNanos, network);
    } else if (network > roundTrip.lastNanos() && network < transferNanosPerKib * bytes / KIB) {
      // The last measured bandwidth explains the delay, so that estimate is still valid.
      transferredAtNanos = nowNanos;
    }
  }

  /**
   * Records an attempt or a probe that broke or timed out. The service time decays anew, since only
   * a few peers can be ejected, and the others would otherwise look faster the longer they fail.
   */
  synchronized void onFailure(long nowNanos) {
    decayFromNanos = nowNanos;
    costs.replaceAll((model, known) -> new ReportedCost(known.cost().withIdle(0), nowNanos));
  }

  /** Records the round-trip time of a load probe, and the steady service time in its reply. */
  synchronized void onProbeReply(long nowNanos, long elapsed, long steadyNanos) {
    roundTrip.onProbe(nowNanos, elapsed);
    steadyServiceNanos = steadyNanos;
  }

  /**
   * Corrects a known steady service time by the ordinary one in a response. Only the replies to
   * probes carry the steady one, and a peer that responds often is not probed.
   */
  synchronized void onResponseServiceTime(long nanos) {
    if (steadyServiceNanos > 0) {
      steadyServiceNanos += (long) (STEADY_SMOOTHING * (nanos - steadyServiceNanos));
    }
  }

  /** Records the run time of a model. Call it before the report's service times are recorded. */
  synchronized void onModelTime(long nowNanos, String model, Load report) {
    if (model.isEmpty()) {
      return;
    }
    long nanos = report.modelNanos();
    Cost cost = report.cost();
    if (cost == null) {
      costs.remove(model);
    } else {
      costs.put(model, new ReportedCost(cost, nowNanos));
    }
    if (onlyModel != null && !onlyModel.equals(model)) {
      // The peer's times may now include another model.
      modelTimes.put(
          onlyModel, steadyServiceNanos > 0 ? steadyServiceNanos : ModelRunTimes.UNKNOWN);
    }
    onlyModel = nanos == ModelRunTimes.ONLY_MODEL ? model : null;
    modelTimes.put(model, nanos);
    if (modelTimes.size() > ModelRunTimes.MAX_MODELS) {
      String oldest = modelTimes.keySet().iterator().next();
      modelTimes.remove(oldest);
      costs.remove(oldest);
    }
  }

  /** Returns the cost of a model as of now; null if the peer has reported none. */
  synchronized @Nullable Cost cost(long nowNanos, String model) {
    ReportedCost known = costs.get(model);
    if (known == null) {
      return null;
    }
    long unheardNanos = Math.max(0, nowNanos - known.atNanos());
    return known.cost().withIdle(known.cost().idleNanos() + unheardNanos / UNHEARD_PER_IDLE);
  }

  /** See {@link ClusterView#modelNanos}. */
  synchronized long modelNanos(String model) {
    return modelTimes.isEmpty()
        ? ModelRunTimes.ONLY_MODEL
        : modelTimes.getOrDefault(model, ModelRunTimes.UNKNOWN);
  }

  private static double smoothed(boolean fresh, double mean, double sample) {
    return fresh ? mean + SMOOTHING * (sample - mean) : sample;
  }

  /** Records a load report from the peer itself. */
  synchronized void onLoad(long nowNanos, Load reported) {
    directReportAtNanos = nowNanos;
    hasDirectReport = true;
    recordLoad(nowNanos, reported);
  }

  /** Records a load report passed on by a third node; false if it is not the newest. */
  synchronized boolean onIndirectLoad(long reportedAtNanos, Load reported) {
    if (hasLoad && reportedAtNanos - loadAtNanos <= 0) {
      return false;
    }
    recordLoad(reportedAtNanos, reported);
    return true;
  }

  private void recordLoad(long reportedAtNanos, Load reported) {
    load = reported.withSteadyService(steadyServiceNanos);
    loadAtNanos = reportedAtNanos;
    decayFromNanos = reportedAtNanos;
    hasLoad = true;
    outstandingAtReport = outstanding;
  }

  /** Returns the age of the peer's last own report; {@link Long#MAX_VALUE} if there is none. */
  synchronized long silentNanos(long nowNanos) {
    return hasDirectReport ? Math.max(0, nowNanos - directReportAtNanos) : Long.MAX_VALUE;
  }

  /** Reserves a load probe; false if the previous one was too recent. */
  synchronized boolean tryProbe(long nowNanos) {
    if (asked && nowNanos - askedAtNanos < ASK_NANOS) {
      return false;
    }
    asked = true;
    askedAtNanos = nowNanos;
    return true;
  }

  /** Returns the round-trip time, or -1 without a recent sample. */
  synchronized long rttNanos(long nowNanos) {
    return roundTrip.nanos(nowNanos, outstanding > 0);
  }

  private static boolean isFresh(boolean known, long atNanos, long nowNanos) {
    return known && nowNanos - atNanos <= LOAD_AGE_NANOS;
  }

  /**
   * Returns the reported load plus the requests sent since. A stale report keeps only its service
   * times. The ordinary one decays so that a formerly slow peer is tried again.
   */
  synchronized Load load(long nowNanos) {
    if (isFresh(hasLoad, loadAtNanos, nowNanos)) {
      return load.plus(outstanding - outstandingAtReport);
    }
    long decayed = load.serviceNanos() >> halvings(nowNanos, decayFromNanos);
    // Zero stands for a peer that was never measured.
    long service = Math.max(Math.min(1, load.serviceNanos()), decayed);
    return new Load(0, load.limit(), 0, service, steadyServiceNanos).plus(outstanding);
  }

  /** Returns the transfer time per KiB, which decays with the age of the sample. */
  synchronized long transferNanosPerKib(long nowNanos) {
    return Math.round(transferNanosPerKib) >> halvings(nowNanos, transferredAtNanos);
  }

  private static int halvings(long nowNanos, long atNanos) {
    return (int) Math.min(Long.SIZE - 1, Math.max(0, nowNanos - atNanos) / HALVING_NANOS);
  }

  /** Returns the age of the last load report; {@link Long#MAX_VALUE} if there is none. */
  synchronized long loadAgeNanos(long nowNanos) {
    return hasLoad ? Math.max(0, nowNanos - loadAtNanos) : Long.MAX_VALUE;
  }

  /** The number of unfinished requests sent to the peer. */
  synchronized int outstanding() {
    return outstanding;
  }
}
