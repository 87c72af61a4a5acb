// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The last responses of nodes or sites. Any number of viewers share one call to each, and a failed
 * call leaves the answer before it. Thread-safe; does not block.
 */
final class RecentResponses<K, V> {
  /** A larger site or mesh takes several refreshes, with the least recently asked first. */
  static final int MAX_CALLS_IN_FLIGHT = 128;

  private final LongSupplier nanoClock;
  private final Map<K, Entry<V>> entries = new HashMap<>();

  /**
   * The last answer of one node or site.
   *
   * @param value null if it never answered
   * @param error the reason why the last call failed; empty if it did not
   */
  record Answer<V>(@Nullable V value, long ageMillis, String error) {}

  private static final class Entry<V> {
    CompletableFuture<Void> call = new CompletableFuture<>();
    long askedNanos;
    long answeredNanos;
    @Nullable V value;
    String error = "";
  }

  RecentResponses(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /**
   * Asks those that were not asked lately. The result completes when no call to them is left.
   *
   * @param call must not block or throw, and must time out
   */
  CompletableFuture<Void> refresh(
      Collection<K> keys, ToLongFunction<K> intervalNanos, Function<K, CompletableFuture<V>> call) {
    Map<K, Entry<V>> begun = new HashMap<>();
    List<CompletableFuture<Void>> calls = new ArrayList<>();
    synchronized (this) {
      long now = nanoClock.getAsLong();
      long running = entries.values().stream().filter(entry -> !entry.call.isDone()).count();
      List<K> due =
          keys.stream()
              .filter(key -> idleNanos(key, now) >= intervalNanos.applyAsLong(key))
              .sorted(Comparator.comparingLong(key -> -idleNanos(key, now)))
              .limit(Math.max(0, MAX_CALLS_IN_FLIGHT - running))
              .toList();
      for (K key : due) {
        Entry<V> entry = entries.computeIfAbsent(key, first -> new Entry<>());
        entry.call = new CompletableFuture<>();
        entry.askedNanos = now;
        begun.put(key, entry);
      }
      keys.stream()
          .map(entries::get)
          .filter(entry -> entry != null)
          .forEach(entry -> calls.add(entry.call));
    }
    begun.forEach((key, entry) -> {
      var _ =
          call.apply(key)
              .whenComplete((value, failure) -> store(entry, value, failure).complete(null));
    });
    return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new));
  }

  /** The time since a key was asked; -1 while its call runs. */
  private long idleNanos(K key, long now) {
    Entry<V> entry = entries.get(key);
    return entry == null ? Long.MAX_VALUE : entry.call.isDone() ? now - entry.askedNanos : -1;
  }

  private synchronized CompletableFuture<Void> store(
      Entry<V> entry, V value, @Nullable Throwable failure) {
    entry.error = failure == null ? "" : reason(failure);
    if (failure == null) {
      entry.value = value;
      entry.answeredNanos = nanoClock.getAsLong();
    }
    return entry.call;
  }

  synchronized Answer<V> last(K key) {
    Entry<V> entry = entries.get(key);
    return entry == null
        ? new Answer<>(null, 0, "")
        : new Answer<>(
            entry.value,
            TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - entry.answeredNanos),
            entry.error);
  }

  /** Forgets all other keys. */
  synchronized void retain(Predicate<K> kept) {
    entries.keySet().removeIf(kept.negate());
  }

  private static String reason(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    Status.Code code = Status.fromThrowable(failure).getCode();
    if (cause instanceof TimeoutException) {
      code = Status.Code.DEADLINE_EXCEEDED;
    } else if (cause instanceof IOException) {
      code = Status.Code.UNAVAILABLE;
    }
    return switch (code) {
      case DEADLINE_EXCEEDED -> "the node did not answer in time";
      case UNAVAILABLE -> "the node's mesh port is not reachable from here";
      default -> "the node answered " + code;
    };
  }
}
