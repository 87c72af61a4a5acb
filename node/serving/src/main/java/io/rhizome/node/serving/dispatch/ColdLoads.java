// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads model versions on demand, in the order of their first requests. All requests for a version
 * share one load, which continues even if they stop waiting. A failed load is retried only after a
 * backoff.
 *
 * <p>Thread-safe. Waiters are called outside the lock, on the thread that triggered the event.
 */
final class ColdLoads {
  /** The maximum number of requests that wait for one load. */
  static final int MAX_WAITING = 1_024;

  /** The backoff after a failed load. */
  static final long BACKOFF_NANOS = 5_000_000_000L;

  /** The maximum number of loads submitted to the models thread: one running and one queued. */
  private static final int MAX_UNDER_WAY = 2;

  /** The weight of the latest sample in the moving average of load times. */
  private static final double WEIGHT = 0.2;

  private static final Logger log = LoggerFactory.getLogger(ColdLoads.class);

  private final ReadyModels models;
  private final LongSupplier clock;
  private final Map<Key, Load> loads = new LinkedHashMap<>();
  private int underWay;
  private double meanNanos;

  /** The start time of the running load. */
  private long startedNanos;

  /** Receives exactly one callback for a load, unless it is removed first. */
  interface Waiter {
    void loaded();

    void failed(ServingError error);
  }

  private record Key(String model, long version) {}

  /** A queued, running or recently failed load. Guarded by the lock. */
  private static final class Load {
    private final Set<Waiter> waiting = new LinkedHashSet<>();
    private boolean begun;
    private @Nullable String failure;
    private long failedNanos;

    void fail(long nowNanos, String why) {
      failure = why;
      failedNanos = nowNanos;
    }

    boolean isBackoffOver(long nowNanos) {
      return failure != null && nowNanos - failedNanos >= BACKOFF_NANOS;
    }
  }

  ColdLoads(ReadyModels models, LongSupplier clock) {
    this.models = models;
    this.clock = clock;
  }

  /**
   * Queues a load if necessary, and notifies the waiter when the version is loaded. If the load is
   * not expected to finish in time, the waiter fails immediately and the load continues.
   *
   * @param latestNanos the waiter's deadline
   */
  void await(String model, long version, long latestNanos, Waiter waiter) {
    Key key = new Key(model, version);
    boolean ready;
    ServingError refusal = null;
    synchronized (loads) {
      long now = clock.getAsLong();
      loads.values().removeIf(old -> old.isBackoffOver(now));
      ready = !loads.containsKey(key) && models.ready(model, version).isPresent();
      if (!ready) {
        Load load = loads.computeIfAbsent(key, first -> new Load());
        refusal = refusal(now, key, load, latestNanos);
        if (refusal == null) {
          load.waiting.add(waiter);
        }
      }
    }
    if (ready) {
      waiter.loaded();
    } else if (refusal != null) {
      waiter.failed(refusal);
    }
    beginNext();
  }

  /** Returns the reason why a request cannot wait for the load, or null if it can. */
  private @Nullable ServingError refusal(long nowNanos, Key key, Load load, long latestNanos) {
    if (load.failure != null) {
      long ago = nowNanos - load.failedNanos;
      String when = TimeUnit.NANOSECONDS.toMillis(ago) + " ms ago";
      return new ServingError(
          ErrorCode.UNAVAILABLE,
          "could not load the model " + when + ": " + load.failure,
          BACKOFF_NANOS - ago);
    }
    if (load.waiting.size() >= MAX_WAITING) {
      return new ServingError(
          ErrorCode.OVERLOADED,
          MAX_WAITING + " requests are already waiting for the model to load");
    }
    return nowNanos + leftNanos(nowNanos, key) > latestNanos ? late(nowNanos, key) : null;
  }

  /** Returns the error for a request that cannot wait any longer, with the load's progress. */
  ServingError late(String model, long version) {
    synchronized (loads) {
      return late(clock.getAsLong(), new Key(model, version));
    }
  }

  private ServingError late(long nowNanos, Key key) {
    int ahead = ahead(key);
    long left = leftNanos(nowNanos, key);
    String before =
        ahead == 0
            ? "the model is being loaded"
            : "the model will be loaded after %d others".formatted(ahead);
    String message = "%s, which takes about %d ms more".formatted(before, left / 1_000_000);
    return new ServingError(ErrorCode.UNAVAILABLE, message, Math.max(1, left));
  }

  /** Counts the loads ahead of the given one. */
  private int ahead(Key key) {
    int ahead = 0;
    for (Map.Entry<Key, Load> other : loads.entrySet()) {
      if (other.getKey().equals(key)) {
        break;
      }
      ahead += other.getValue().failure == null ? 1 : 0;
    }
    return ahead;
  }

  /** Estimates the time until a load ends from the mean load time; 0 before the first sample. */
  private long leftNanos(long nowNanos, Key key) {
    long running = underWay == 0 ? 0 : nowNanos - startedNanos;
    double left = (ahead(key) + 1) * meanNanos - Math.min((double) running, meanNanos);
    return Math.round(left);
  }

  /** Removes a waiter. A concurrent callback may still reach it. */
  void removeWaiter(String model, long version, Waiter waiter) {
    synchronized (loads) {
      Load load = loads.get(new Key(model, version));
      if (load != null) {
        load.waiting.remove(waiter);
      }
    }
  }

  /** Starts queued loads up to the limit. */
  private void beginNext() {
    Map.Entry<Key, Load> load = next();
    while (load != null) {
      begin(load.getKey(), load.getValue());
      load = next();
    }
  }

  /** Marks the next load as started. Returns null if none is queued or the limit is reached. */
  private Map.@Nullable Entry<Key, Load> next() {
    synchronized (loads) {
      for (Map.Entry<Key, Load> load : loads.entrySet()) {
        if (underWay < MAX_UNDER_WAY && !load.getValue().begun) {
          load.getValue().begun = true;
          startedNanos = underWay == 0 ? clock.getAsLong() : startedNanos;
          underWay++;
          return load;
        }
      }
      return null;
    }
  }

  private void begin(Key key, Load load) {
    log.info("loading '{}' version {}, for which a request waits", key.model(), key.version());
    var _ =
        models
            .loadStored(key.model(), key.version())
            .whenComplete((loaded, failure) -> ended(key, load, loaded, failure));
  }

  private void ended(Key key, Load load, @Nullable ReadyModel loaded, @Nullable Throwable failure) {
    String why = failure == null ? null : reason(failure);
    List<Waiter> waiting;
    synchronized (loads) {
      long now = clock.getAsLong();
      waiting = new ArrayList<>(load.waiting);
      load.waiting.clear();
      underWay--;
      if (why == null) {
        loads.remove(key);
        long took = now - startedNanos;
        meanNanos = meanNanos == 0 ? took : meanNanos + WEIGHT * (took - meanNanos);
      } else {
        load.fail(now, why);
      }
      startedNanos = now;
    }
    if (why == null) {
      waiting.forEach(Waiter::loaded);
    } else {
      log.warn("could not load '{}' version {}: {}", key.model(), key.version(), why);
      ServingError error =
          new ServingError(
              ErrorCode.UNAVAILABLE, "could not load the model: " + why, BACKOFF_NANOS);
      waiting.forEach(waiter -> waiter.failed(error));
    }
    if (loaded != null) {
      models.use(loaded.id()).end();
    }
    beginNext();
  }

  private static String reason(Throwable failure) {
    Throwable cause = failure.getCause();
    Throwable first = failure instanceof CompletionException && cause != null ? cause : failure;
    String message = first.getMessage();
    return message == null ? first.toString() : message;
  }
}
