// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.RequestRecord;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The recent requests that entered the mesh at this node. Thread-safe.
 *
 * <p>Any fixed threshold would fit only some models, and a flood of one kind would push out the
 * rare request that somebody looks for. So each request joins a group, and when there is no room, a
 * group that has more than its share loses its oldest. The groups are:
 *
 * <ul>
 *   <li>for each key and error, the failures;
 *   <li>for each model, the outliers, whose answer took three times the usual time to begin;
 *   <li>for each model, the other requests that took half a second;
 *   <li>the quick requests of clients, which only their id finds.
 * </ul>
 */
final class RecentRequests {
  /** A request takes about 500 bytes in memory, and 200 on disk. */
  static final int MAX_REQUESTS = 2_048;

  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The quick requests that are kept while over {@link #MAX_REQUESTS} of them end in a second. The
   * others would be gone before anybody could ask, and each garbage collection would copy them.
   */
  static final int QUICK_IN_A_FLOOD = 64;

  /** Bounds the search for the largest group. Requests of further groups share one. */
  private static final int MAX_GROUPS = 128;

  private static final int OUTLIER_FACTOR = 3;

  /** A shorter wait is no outlier, because a pause of the JVM can cause it. */
  private static final long MIN_OUTLIER_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** The usual wait of a model follows about this many of its last requests. */
  private static final int USUAL_WEIGHT = 64;

  private static final int MAX_MODELS = 1_000;
  private static final long MAX_AGE_MILLIS = TimeUnit.DAYS.toMillis(7);

  private static final Group QUICK = new Group(Kind.QUICK, "", "");
  private static final Group OTHERS = new Group(Kind.SLOW, "", "");

  private final String entry;
  private final Function<NodeId, String> names;
  private final Map<Group, Deque<Kept>> groups = new LinkedHashMap<>();
  private final Map<String, long[]> usualWaitNanos = new HashMap<>();
  private int size;
  private boolean changed;

  /** The second of the last quick request, and the quick requests of that and the one before. */
  private long second;

  private int quickInSecond;
  private int quickInSecondBefore;

  private enum Kind {
    FAILED,
    OUTLIER,
    SLOW,
    QUICK
  }

  private record Group(Kind kind, String subject, String failure) {}

  /** A request is described only when somebody reads it, which keeps the request path short. */
  private record Kept(String id, long timeMillis, Supplier<RequestRecord> record) {}

  /** Creates the list of the node that is called {@code entry}. */
  RecentRequests(String entry, Function<NodeId, String> names) {
    this.entry = entry;
    this.names = names;
  }

  /** Keeps a request that has just ended. */
  synchronized void add(EndedRequest request, long nowMillis) {
    Group group = groupOf(request);
    if (group.kind() != Kind.QUICK || !request.id().isEmpty()) {
      long arrivedMillis = nowMillis - TimeUnit.NANOSECONDS.toMillis(request.totalNanos());
      keep(group, new Kept(request.id(), arrivedMillis, () -> describe(request, arrivedMillis)));
      if (group.kind() == Kind.QUICK) {
        shedQuickInAFlood(TimeUnit.MILLISECONDS.toSeconds(nowMillis));
      }
    }
  }

  private void shedQuickInAFlood(long nowSecond) {
    if (nowSecond != second) {
      quickInSecondBefore = nowSecond == second + 1 ? quickInSecond : 0;
      quickInSecond = 0;
      second = nowSecond;
    }
    quickInSecond++;
    Deque<Kept> quick = quickInSecondBefore > MAX_REQUESTS ? groups.get(QUICK) : null;
    for (; quick != null && quick.size() > QUICK_IN_A_FLOOD; size--) {
      quick.removeFirst();
    }
  }

  RequestRecord describe(EndedRequest request, long arrivedMillis) {
    return request.toRecord(names).setEntry(entry).setTimeMillis(arrivedMillis).build();
  }

  private Group groupOf(EndedRequest request) {
    if (request.failed()) {
      return new Group(Kind.FAILED, request.counted().app().name(), request.counted().failure());
    }
    String model = request.counted().model();
    if (isOutlier(model, request.waitNanos())) {
      return new Group(Kind.OUTLIER, model, "");
    }
    return request.totalNanos() >= SLOW_NANOS ? new Group(Kind.SLOW, model, "") : QUICK;
  }

  private boolean isOutlier(String model, long waitNanos) {
    long[] usual = usualWaitNanos.get(model);
    if (usual == null) {
      if (usualWaitNanos.size() == MAX_MODELS) {
        usualWaitNanos.clear();
      }
      usualWaitNanos.put(model, new long[] {waitNanos});
      return false;
    }
    boolean outlier = waitNanos >= Math.max(MIN_OUTLIER_NANOS, OUTLIER_FACTOR * usual[0]);
    usual[0] += (waitNanos - usual[0]) / USUAL_WEIGHT;
    return outlier;
  }

  private void keep(Group wanted, Kept request) {
    Deque<Kept> own = groups.get(wanted);
    if (own == null) {
      boolean fits = groups.size() < MAX_GROUPS || wanted.kind() == Kind.QUICK;
      own = groups.computeIfAbsent(fits ? wanted : OTHERS, first -> new ArrayDeque<>());
    }
    own.addLast(request);
    changed |= wanted.kind() != Kind.QUICK;
    if (size < MAX_REQUESTS) {
      size++;
    } else if (own.size() > MAX_REQUESTS / groups.size()) {
      own.removeFirst();
    } else {
      Collections.max(groups.values(), Comparator.comparingInt(Deque::size)).removeFirst();
    }
  }

  /** Returns the newest requests that match, oldest first. */
  List<RequestRecord> list(ListRequestsRequest query) {
    List<RequestRecord> matching =
        select(query.getId()).stream()
            .filter(kept -> kept.timeMillis() >= query.getFromMillis())
            .filter(kept -> query.getToMillis() == 0 || kept.timeMillis() < query.getToMillis())
            .sorted(Comparator.comparingLong(Kept::timeMillis))
            .map(kept -> kept.record().get())
            .filter(each -> query.getModel().isEmpty() || query.getModel().equals(each.getModel()))
            .filter(
                each -> query.getTenant().isEmpty() || query.getTenant().equals(each.getTenant()))
            .toList();
    long limit = query.getLimit() == 0 ? MAX_REQUESTS : Integer.toUnsignedLong(query.getLimit());
    return matching.subList((int) Math.max(0, matching.size() - limit), matching.size());
  }

  /** Returns the requests with an id, or without one all slow and failed requests. */
  private synchronized List<Kept> select(String id) {
    List<Kept> selected = new ArrayList<>();
    groups.forEach((group, requests) -> {
      if (!id.isEmpty()) {
        requests.stream().filter(kept -> kept.id().equals(id)).forEach(selected::add);
      } else if (group.kind() != Kind.QUICK) {
        selected.addAll(requests);
      }
    });
    return selected;
  }

  /** Drops the requests that are over a week old, and returns whether the list has changed. */
  synchronized boolean expireAndTakeChange(long nowMillis) {
    for (Deque<Kept> requests : groups.values()) {
      while (!requests.isEmpty() && nowMillis - requests.getFirst().timeMillis() > MAX_AGE_MILLIS) {
        requests.removeFirst();
        size--;
        changed = true;
      }
    }
    groups.values().removeIf(Deque::isEmpty);
    boolean taken = changed;
    changed = false;
    return taken;
  }

  /** Takes the slow and failed requests of an earlier run, oldest first. Call it first. */
  synchronized void restore(List<RequestRecord> earlier) {
    for (RequestRecord record : earlier) {
      Group group =
          record.getFailure().isEmpty()
              ? new Group(Kind.OUTLIER, record.getModel(), "")
              : new Group(Kind.FAILED, record.getKey(), record.getFailure());
      keep(group, new Kept(record.getId(), record.getTimeMillis(), () -> record));
    }
    changed = false;
  }
}
