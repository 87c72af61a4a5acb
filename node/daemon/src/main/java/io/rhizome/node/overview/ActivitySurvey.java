// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.overview;

import io.grpc.Status;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.coordinate.Coordinate;
import io.rhizome.v1.NodeActivity;
import io.rhizome.v1.NodeOverview;
import java.io.IOException;
import java.util.Comparator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the activity reports of all usable members on demand, and caches them. Any number of
 * viewers share one round of requests. Thread-safe and non-blocking.
 */
public final class ActivitySurvey {
  /** Slightly below a second, so that a client that polls every second always starts a round. */
  static final long MIN_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(900);

  /** Keeps an open console from filling a thin link. */
  static final long METERED_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** Larger meshes take several rounds, with the least recently asked nodes first. */
  static final int MAX_NODES_PER_ROUND = 256;

  static final int MAX_CONCURRENT_REQUESTS = 32;
  private static final double MICROS_PER_SECOND = 1e6;

  private final Function<NodeId, CompletableFuture<NodeActivity>> source;
  private final Predicate<NodeId> metered;
  private final LongSupplier nanoClock;
  private final Map<NodeId, Entry> entries = new ConcurrentHashMap<>();
  private CompletableFuture<Void> round = CompletableFuture.completedFuture(null);
  private long roundNanos;

  private record Report(NodeActivity activity, long receivedNanos) {}

  private record Entry(long askedNanos, @Nullable Report report, String error) {}

  /**
   * Creates a survey.
   *
   * @param source requests a node's report; must not block or throw, and must time out
   * @param metered tests for the nodes behind metered links
   */
  public ActivitySurvey(
      Function<NodeId, CompletableFuture<NodeActivity>> source,
      Predicate<NodeId> metered,
      LongSupplier nanoClock) {
    this.source = source;
    this.metered = metered;
    this.nanoClock = nanoClock;
    this.roundNanos = nanoClock.getAsLong() - MIN_INTERVAL_NANOS;
  }

  /**
   * Starts a round unless one is running or recent. The result completes with the latest round.
   *
   * @param all true to include the nodes behind metered links although they were asked lately
   */
  public synchronized CompletableFuture<Void> refresh(MembershipView view, boolean all) {
    long now = nanoClock.getAsLong();
    if (round.isDone() && now - roundNanos >= MIN_INTERVAL_NANOS) {
      entries.keySet().retainAll(view.members().keySet());
      Queue<NodeId> due =
          view.members().values().stream()
              .filter(member -> member.status().usable())
              .map(Member::id)
              .filter(
                  node ->
                      all
                          || !metered.test(node)
                          || nanosSinceAsked(node, now) >= METERED_INTERVAL_NANOS)
              .sorted(Comparator.comparingLong(node -> -nanosSinceAsked(node, now)))
              .limit(MAX_NODES_PER_ROUND)
              .collect(Collectors.toCollection(ConcurrentLinkedQueue::new));
      roundNanos = now;
      round =
          CompletableFuture.allOf(
              IntStream.range(0, MAX_CONCURRENT_REQUESTS)
                  .mapToObj(worker -> askUntilEmpty(due))
                  .toArray(CompletableFuture<?>[]::new));
    }
    return round.copy();
  }

  private long nanosSinceAsked(NodeId node, long now) {
    Entry entry = entries.get(node);
    return entry == null ? Long.MAX_VALUE : now - entry.askedNanos();
  }

  private CompletableFuture<Void> askUntilEmpty(Queue<NodeId> due) {
    NodeId node = due.poll();
    if (node == null) {
      return CompletableFuture.completedFuture(null);
    }
    long askedNanos = nanoClock.getAsLong();
    return source
        .apply(node)
        .thenApply(
            activity -> new Entry(askedNanos, new Report(activity, nanoClock.getAsLong()), ""))
        .exceptionally(failure -> new Entry(askedNanos, lastReport(node), reason(failure)))
        .thenCompose(
            entry -> {
              entries.put(node, entry);
              return askUntilEmpty(due);
            });
  }

  private @Nullable Report lastReport(NodeId node) {
    Entry entry = entries.get(node);
    return entry == null ? null : entry.report();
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
      case UNIMPLEMENTED -> "the node runs an older release, which sends no reports";
      case DEADLINE_EXCEEDED -> "the node did not answer in time";
      case UNAVAILABLE -> "the node's mesh port is not reachable from here";
      default -> "the node answered " + code;
    };
  }

  /** Describes a member, with its cached report if it is usable. */
  public NodeOverview.Builder describe(Member member) {
    Map<String, String> labels = member.state().labels();
    NodeOverview.Builder node =
        NodeOverview.newBuilder()
            .setName(labels.getOrDefault("name", member.id().shortName()))
            .setSite(labels.getOrDefault("site", ""))
            .setReportAgeMillis(-1);
    Coordinate coordinate = member.coordinate();
    if (coordinate != null) {
      for (int i = 0; i < Coordinate.DIMENSIONS; i++) {
        node.addCoordinateMicros(Math.round(coordinate.component(i) * MICROS_PER_SECOND));
      }
      node.setHeightMicros(Math.round(coordinate.height() * MICROS_PER_SECOND));
    }
    Entry entry = entries.get(member.id());
    if (entry == null || !member.status().usable()) {
      return node;
    }
    Report report = entry.report();
    if (report != null) {
      node.setReport(report.activity())
          .setReportAgeMillis(
              TimeUnit.NANOSECONDS.toMillis(nanoClock.getAsLong() - report.receivedNanos()));
    }
    return node.setReportError(entry.error());
  }
}
