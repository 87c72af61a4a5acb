// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.models.ReadyModel;
import io.rhizome.node.models.ReadyModels;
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
 * Loads what requests wait for: each model version once, however many wait, in the order in which
 * they were first asked for, and not again soon after that failed. A load goes on when nobody waits
 * for it any more.
 *
 * <p>Any thread. Waiters are told outside the lock, on the thread that brought the news.
 */
final class ColdLoads {
  /** How many may wait for one load. */
  static final int MAX_WAITING = 1_024;

  /** How long a model is left alone after it could not be loaded. */
  static final long REST_NANOS = 5_000_000_000L;

  /** Loads that the models thread has at once: one that runs, and the next. */
  private static final int MAX_UNDER_WAY = 2;

  /** The share of the newest load in the mean time of a load. */
  private static final double WEIGHT = 0.2;

  private static final Logger log = LoggerFactory.getLogger(ColdLoads.class);

  private final ReadyModels models;
  private final LongSupplier clock;
  private final Map<Key, Load> loads = new LinkedHashMap<>();
  private int underWay;
  private double meanNanos;

  /** The time when the models thread turned to the load that runs. */
  private long turnNanos;

  /** What waits for a load: one of these is called once, unless it leaves before. */
  interface Waiter {
    void loaded();

    void failed(ServingError error);
  }

  private record Key(String model, long version) {}

  /** A load that waits, is under way, or failed a moment ago; guarded by the lock. */
  private static final class Load {
    private final Set<Waiter> waiting = new LinkedHashSet<>();
    private boolean begun;
    private @Nullable String failure;
    private long failedNanos;

    void fail(long nowNanos, String why) {
      failure = why;
      failedNanos = nowNanos;
    }

    boolean isOver(long nowNanos) {
      return failure != null && nowNanos - failedNanos >= REST_NANOS;
    }
  }

  /**
   * Loads of these models.
   *
   * @param clock nanoseconds
   */
  ColdLoads(ReadyModels models, LongSupplier clock) {
    this.models = models;
    this.clock = clock;
  }

  /**
   * Tells that one when this version is loaded here. The load waits for its turn, unless it is
   * under way. Where it is not expected to end in time, the waiter fails at once, and the load goes
   * on.
   *
   * @param latestNanos when the waiter stops waiting
   */
  void await(String model, long version, long latestNanos, Waiter waiter) {
    Key key = new Key(model, version);
    boolean ready;
    ServingError refusal = null;
    synchronized (loads) {
      long now = clock.getAsLong();
      loads.values().removeIf(old -> old.isOver(now));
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

  /** Why one more may not wait for that load; null where it may. */
  private @Nullable ServingError refusal(long nowNanos, Key key, Load load, long latestNanos) {
    if (load.failure != null) {
      long ago = nowNanos - load.failedNanos;
      String when = TimeUnit.NANOSECONDS.toMillis(ago) + " ms ago";
      return new ServingError(
          ErrorCode.UNAVAILABLE,
          "could not load it " + when + ": " + load.failure,
          REST_NANOS - ago);
    }
    if (load.waiting.size() >= MAX_WAITING) {
      return new ServingError(
          ErrorCode.OVERLOADED, MAX_WAITING + " requests wait for it to be loaded");
    }
    return nowNanos + leftNanos(nowNanos, key) > latestNanos ? late(nowNanos, key) : null;
  }

  /** The error of a request for which that load takes too long: how far it is. */
  ServingError late(String model, long version) {
    synchronized (loads) {
      return late(clock.getAsLong(), new Key(model, version));
    }
  }

  private ServingError late(long nowNanos, Key key) {
    int ahead = ahead(key);
    long left = leftNanos(nowNanos, key);
    String before =
        ahead == 0 ? "it is being loaded" : "it is to be loaded after %d others".formatted(ahead);
    String message = "%s, which takes about %d ms more".formatted(before, left / 1_000_000);
    return new ServingError(ErrorCode.UNAVAILABLE, message, Math.max(1, left));
  }

  /** Counts the loads that come before that one. */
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

  /**
   * Estimates the time until that load ends, by the mean of those before it; 0 if there is none.
   */
  private long leftNanos(long nowNanos, Key key) {
    long running = underWay == 0 ? 0 : nowNanos - turnNanos;
    double left = (ahead(key) + 1) * meanNanos - Math.min((double) running, meanNanos);
    return Math.round(left);
  }

  /** That one does not wait any more; it may be told a last time meanwhile. */
  void leave(String model, long version, Waiter waiter) {
    synchronized (loads) {
      Load load = loads.get(new Key(model, version));
      if (load != null) {
        load.waiting.remove(waiter);
      }
    }
  }

  /** Begins the loads whose turn it is. */
  private void beginNext() {
    Map.Entry<Key, Load> load = next();
    while (load != null) {
      begin(load.getKey(), load.getValue());
      load = next();
    }
  }

  /** Counts the next load as begun; null if none waits, or enough are under way. */
  private Map.@Nullable Entry<Key, Load> next() {
    synchronized (loads) {
      for (Map.Entry<Key, Load> load : loads.entrySet()) {
        if (underWay < MAX_UNDER_WAY && !load.getValue().begun) {
          load.getValue().begun = true;
          turnNanos = underWay == 0 ? clock.getAsLong() : turnNanos;
          underWay++;
          return load;
        }
      }
      return null;
    }
  }

  private void begin(Key key, Load load) {
    log.info("loading '{}' version {}, for which a request waits", key.model(), key.version());
    var unused =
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
        long took = now - turnNanos;
        meanNanos = meanNanos == 0 ? took : meanNanos + WEIGHT * (took - meanNanos);
      } else {
        load.fail(now, why);
      }
      turnNanos = now;
    }
    if (why == null) {
      waiting.forEach(Waiter::loaded);
    } else {
      log.warn("could not load '{}' version {}: {}", key.model(), key.version(), why);
      ServingError error =
          new ServingError(ErrorCode.UNAVAILABLE, "could not load it: " + why, REST_NANOS);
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
