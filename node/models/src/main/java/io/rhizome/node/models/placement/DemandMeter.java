// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.models.placement.LocalRequests.Totals;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.placement.MovingRates;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures the requests that enter at this node and those that run on it. Placement thread only.
 */
final class DemandMeter {
  private final LocalRequests serving;
  private final MovingRates demand;
  private final MovingRates busySeconds;
  private final MovingRates runs;

  /** The requests since the last update. Request threads write it. */
  private final Map<VersionKey, Double> entered = new ConcurrentHashMap<>();

  private final Map<VersionKey, Totals> totals = new HashMap<>();

  /** The versions whose jobs must run at this site. */
  private volatile List<VersionKey> jobs = List.of();

  private volatile Runnable onActivity = () -> {};

  DemandMeter(LocalRequests serving, long nowNanos) {
    this.serving = serving;
    demand = new MovingRates(nowNanos);
    busySeconds = new MovingRates(nowNanos);
    runs = new MovingRates(nowNanos);
  }

  /** Begins or ends counting requests. */
  void setCounting(boolean counting) {
    serving.observeStarts(counting ? this::onStarted : null);
  }

  /** Sets the listener for requests and for changes of the jobs. It must not block. */
  void onActivity(Runnable listener) {
    onActivity = listener;
  }

  private void onStarted(Request request, double requests) {
    if (request.isEntering()) {
      count(request, requests);
    }
    onActivity.run();
  }

  void setJobs(List<VersionKey> needed) {
    List<VersionKey> before = jobs;
    jobs = needed.stream().limit(PlacementMessages.MAX_JOBS).toList();
    if (!jobs.equals(before)) {
      onActivity.run();
    }
  }

  List<VersionKey> jobs() {
    return jobs;
  }

  /** Counts a request, unless its client made up the model or the version. */
  private void count(Request request, double requests) {
    if (request.priority() == Priority.BATCH
        && jobs.stream().anyMatch(job -> job.model().equals(request.model()))) {
      // A copy at another site would be of no use to these items.
      return;
    }
    VersionKey key = new VersionKey(request.model(), request.version());
    if (entered.containsKey(key)
        || (entered.size() < MovingRates.MAX_KEYS
            && !serving.holders(key.model()).all(key.version()).isEmpty())) {
      entered.merge(key, requests, Double::sum);
    }
  }

  /** Notes that there were no requests from the last update until then. */
  void skipTo(long nanos) {
    List.of(demand, busySeconds, runs).forEach(rates -> rates.update(nanos, Map.of()));
  }

  void update(long nowNanos) {
    Map<VersionKey, Double> requests = new HashMap<>();
    List.copyOf(entered.keySet()).forEach(key -> requests.put(key, entered.remove(key)));
    demand.update(nowNanos, requests);

    Map<VersionKey, Double> seconds = new HashMap<>();
    Map<VersionKey, Double> answered = new HashMap<>();
    serving.forEachVersion((key, now) -> {
      Totals before = Objects.requireNonNullElse(totals.put(key, now), now);
      seconds.put(key, (now.nanos() - before.nanos()) / 1e9);
      answered.put(key, (double) (now.runs() - before.runs()));
    });
    busySeconds.update(nowNanos, seconds);
    runs.update(nowNanos, answered);
  }

  Map<VersionKey, Double> requestsPerSecond() {
    return demand.perSecond();
  }

  double busyCores(VersionKey key) {
    return busySeconds.perSecond().getOrDefault(key, 0.0);
  }

  /** The mean cost of recent requests, in seconds of one core; 0 if there were none. */
  double serviceSeconds(VersionKey key) {
    return busyCores(key) / runs.perSecond().getOrDefault(key, Double.POSITIVE_INFINITY);
  }
}
