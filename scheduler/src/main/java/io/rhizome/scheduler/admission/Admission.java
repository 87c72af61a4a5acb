// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Priority;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Admission control for the local executor or an engine: runs, queues or rejects each request.
 *
 * <p><b>Goals.</b> An overloaded node keeps its full throughput and meets deadlines. Rejections are
 * immediate. Low-priority traffic barely affects high-priority requests. No tenant or model can
 * monopolize the node.
 *
 * <p><b>Algorithm.</b> The executor has {@link ConcurrencyLimit} slots. Other requests queue by
 * priority, round robin among the tenants of a priority. A request is rejected on arrival if its
 * estimated wait exceeds half the time to its deadline. The other half covers execution and
 * estimation error. Early rejection is cheap, while running an expired request wastes a run.
 *
 * <p>Many clients state no deadline, and simply leave. Under a standing overload, a {@link
 * QueueShedder} therefore sets a much shorter wait. If clients leave, requests that have waited
 * twice as long are rejected in favour of newer ones.
 *
 * <p>A request is also rejected if the queue limit of its priority or model is reached, unless it
 * can displace another. The victim is the newest request of the tenant with the longest queue, in
 * the lowest priority below its own. Failing that, it comes from the same priority, from a tenant
 * with a longer queue than the new request's tenant.
 *
 * <p>While higher-priority requests arrive, one in {@value #KEPT_FREE} slots is reserved for them,
 * and lower-priority starts are paced ({@link StartRateLimiter}). Otherwise runs would start and
 * end together, and a request arriving just after them would wait for a whole run.
 *
 * <p>A running request keeps its slot. For half a minute after a live request, which is one of any
 * other class, batch requests therefore leave a slot free unless there is only one. Meanwhile the
 * queued ones are not part of the node's load, so that routers send no live request away because of
 * them.
 *
 * <p><b>Engines.</b> Each model of an engine has its own queue, with {@link EngineSlots} slots.
 * Only that one slot is reserved there, and no starts are paced: an answer may take minutes.
 *
 * <p><b>Batching.</b> Requests are never delayed to form a batch. Requests that are queued anyway
 * share a model call if the model benefits from batching. A call occupies one slot.
 *
 * <pre>
 * NEW      offered: deadline passed               ENDED    in {@link Change#expired}
 * NEW      offered: slot free for its priority    RUNNING  in {@link Change#run}
 * NEW      offered: no slot free                  WAITING
 * NEW      offered: queue full or wait too long   ENDED    in {@link Change#refused}
 * WAITING  dequeued                               RUNNING  in {@link Change#run}
 * WAITING  dequeued after its deadline            ENDED    in {@link Change#expired}
 * WAITING  dequeued when it is stale              ENDED    in {@link Change#refused}
 * WAITING  displaced                              ENDED    in {@link Change#refused}
 * WAITING  cancelled                              ENDED
 * RUNNING  ended                                  ENDED
 * </pre>
 *
 * <p>Not thread-safe. The driver calls it under a lock and applies each {@link Change} outside it.
 *
 * @param <W> the driver's representation of a request
 */
public final class Admission<W> {
  /** Reserves one in this many slots for higher priorities. */
  private static final int KEPT_FREE = 16;

  /** Long enough for a sensor that asks a few times a minute. */
  private static final long LIVE_MEMORY_NANOS = 30_000_000_000L;

  /** The longest wait is the time to a request's deadline, divided by this. */
  private static final int PART_TO_WAIT = 2;

  /** The requests that a tenant may queue however long they wait, so that no slot stays idle. */
  private static final int MIN_QUEUED = 2;

  private static final double LEAST_SHARE = 0.02;
  private static final double NANOS_PER_SECOND = 1e9;
  private static final long MIN_RETRY_NANOS = 20_000_000L;
  private static final long MAX_RETRY_NANOS = 5_000_000_000L;

  private static final List<Priority> LEAST_URGENT_FIRST =
      List.of(Priority.BATCH, Priority.STANDARD, Priority.INTERACTIVE);

  private final AdmissionConfig config;
  private final SlotLimit limit;

  /** True for the executor, which all models share; false for one model of an engine. */
  private final boolean ofExecutor;

  /** All {@link AdmissionLanes} of the executor, including this one; empty if it has none. */
  private final List<Admission<W>> lanes;

  private final Map<Priority, ClassQueue<W>> queues = new EnumMap<>(Priority.class);
  private final SortedMap<String, Integer> waitingByModel = new TreeMap<>();
  private final StartRates rates = new StartRates();
  private final StartRateLimiter startLimiter = new StartRateLimiter();
  private final QueueShedders shedders = new QueueShedders();
  private boolean sawLive;
  private long lastLiveNanos;
  private int waiting;
  private int running;

  /** The number of queued requests whose cost is known, and the sum of these costs. */
  private int costed;

  private long queuedCostNanos;

  private final RunTimes runTimes = new RunTimes();

  /** Creates an idle admission controller for the executor. */
  public Admission(AdmissionConfig config) {
    this(config, new ConcurrencyLimit(config.initialLimit(), config.maxLimit()), true, List.of());
  }

  /**
   * Creates an idle admission controller for one model of an engine. The driver reports to {@code
   * slots}, and then calls {@link #onEnd} or {@link #onLimitChanged}.
   */
  public Admission(EngineSlots slots, int queueCapacity) {
    this(new AdmissionConfig(1, EngineSlots.MAX, queueCapacity), slots, false, List.of());
  }

  Admission(AdmissionConfig config, SlotLimit limit, boolean ofExecutor, List<Admission<W>> lanes) {
    this.lanes = lanes;
    this.config = config;
    this.limit = limit;
    this.ofExecutor = ofExecutor;
    for (Priority priority : Priority.values()) {
      queues.put(priority, new ClassQueue<>());
    }
  }

  /**
   * The actions that the driver must take.
   *
   * @param run tickets to submit to the executor in order, each with its whole {@link Ticket#call}
   * @param refused tickets to reject
   * @param expired tickets whose deadline has passed
   */
  public record Change<W>(List<Ticket<W>> run, List<Refused<W>> refused, List<Ticket<W>> expired) {}

  /**
   * An overload rejection.
   *
   * @param ticket the rejected request
   * @param why the reason, for the error message
   * @param retryNanos the suggested retry delay
   */
  public record Refused<W>(Ticket<W> ticket, String why, long retryNanos) {}

  /** Offers a new request. Throws {@link IllegalStateException} if it was offered before. */
  public Change<W> offer(long nowNanos, Ticket<W> ticket) {
    if (ticket.state != Ticket.State.NEW) {
      throw new IllegalStateException("offered twice");
    }
    Change<W> change = new Change<>(new ArrayList<>(1), new ArrayList<>(0), new ArrayList<>(0));
    if (ticket.deadlineNanos() - nowNanos <= 0) {
      ticket.state = Ticket.State.ENDED;
      change.expired().add(ticket);
      return change;
    }
    if (ticket.priority() != Priority.BATCH) {
      noteLive(nowNanos);
      lanes.forEach(lane -> lane.noteLive(nowNanos));
    }
    if (isSlotFree(nowNanos, ticket.priority()) && isDue(nowNanos, ticket.priority())) {
      shedders.onFreeSlot(nowNanos, ticket);
      startCall(nowNanos, ticket, change);
      return change;
    }
    noteReached();
    long wait = waitNanos(nowNanos, ticket.priority(), ticket.tenant());
    QueueShedder shedder = shedders.of(nowNanos, ticket);
    if (shedder.isTooLong(nowNanos, wait) && hasOthersQueued(ticket)) {
      shedder.onShed(nowNanos);
      refuse(ticket, "the queue is full: " + describeWait(wait), wait, change);
      return change;
    }
    String full = makeRoom(nowNanos, ticket, wait, change);
    if (full == null) {
      ticket.shedder = shedder;
      ticket.queuedNanos = nowNanos;
      enqueue(ticket);
      fillSlots(nowNanos, change);
    } else {
      shedder.onOverflow(nowNanos, wait);
      refuse(ticket, full, wait, change);
    }
    return change;
  }

  /** Displaces a queued request if that is needed. Returns why there is no room, or null. */
  private @Nullable String makeRoom(long nowNanos, Ticket<W> ticket, long wait, Change<W> change) {
    if (wait > (ticket.deadlineNanos() - nowNanos) / PART_TO_WAIT) {
      return describeWait(wait);
    }
    if (ofExecutor
        && waitingByModel.getOrDefault(ticket.model(), 0) >= config.roomPerModel(ticket.priority())
        && !displaceQueued(
            nowNanos, ticket, other -> other.model().equals(ticket.model()), change)) {
      return "too many requests for this model are queued";
    }
    int queued = Math.max(waiting, sumOfLanes(Admission::waiting));
    if (queued >= config.room(ticket.priority())
        && !displaceQueued(nowNanos, ticket, other -> true, change)) {
      return "the queue is full: " + queued + " requests wait";
    }
    return null;
  }

  private static String describeWait(long waitNanos) {
    return "it would wait about " + waitNanos / 1_000_000 + " ms";
  }

  private boolean hasOthersQueued(Ticket<W> ticket) {
    return queue(ticket.priority()).waiting(ticket.tenant()) >= MIN_QUEUED;
  }

  /**
   * Records the end of an admitted request, successful or not.
   *
   * @param ranNanos the execution time; -1 if execution never began
   */
  public Change<W> onEnd(long nowNanos, Ticket<W> ticket, long ranNanos) {
    Change<W> change = new Change<>(new ArrayList<>(1), new ArrayList<>(0), new ArrayList<>(0));
    if (ticket.state != Ticket.State.RUNNING) {
      return change;
    }
    ticket.state = Ticket.State.ENDED;
    if (waiting > 0) {
      noteReached();
    }
    Ticket<W> first = ticket.call.get(0);
    first.running--;
    if (first.running == 0) {
      running--;
    }
    if (running == 0) {
      runTimes.onIdle(nowNanos);
    }
    if (ranNanos >= 0) {
      runTimes.add(ranNanos / ticket.call.size());
      // A wait for another lane's part does not show that this lane has too many slots.
      if (sumOfLanes(Admission::running) <= running) {
        limit.onEnd(nowNanos, ranNanos, nowNanos - ticket.handedNanos);
      }
    }
    fillSlots(nowNanos, change);
    return change;
  }

  /** Starts the queued requests that the limit now allows. */
  public Change<W> onLimitChanged(long nowNanos) {
    Change<W> change = new Change<>(new ArrayList<>(0), new ArrayList<>(0), new ArrayList<>(0));
    fillSlots(nowNanos, change);
    return change;
  }

  /**
   * Records that the caller has given up a request, and dequeues it. Returns false if it is not
   * queued; the driver cancels running requests.
   */
  public boolean cancel(long nowNanos, Ticket<W> ticket) {
    boolean mostlyWaited =
        ticket.state == Ticket.State.WAITING
            || (ticket.state == Ticket.State.RUNNING
                && ticket.handedNanos - ticket.queuedNanos > nowNanos - ticket.handedNanos);
    if (mostlyWaited && ticket.shedder != null && !leavesEarly(nowNanos, ticket)) {
      ticket.shedder.onAbandoned(nowNanos, nowNanos - ticket.queuedNanos);
      ticket.shedder = null;
    }
    if (ticket.state != Ticket.State.WAITING) {
      return false;
    }
    queue(ticket.priority()).remove(ticket);
    onDequeued(ticket);
    ticket.state = Ticket.State.ENDED;
    return true;
  }

  /**
   * True if another request of the tenant has waited over twice as long. The client that leaves
   * then says nothing about the patience of the others: an editor cancels a request at each key.
   */
  private boolean leavesEarly(long nowNanos, Ticket<W> ticket) {
    long longestNanos = queue(ticket.priority()).longestWaitNanos(nowNanos, ticket.tenant());
    return nowNanos - ticket.queuedNanos < longestNanos / 2;
  }

  /** Returns the node's load as seen by a request of standard priority. */
  public Load load(long nowNanos) {
    long wait =
        isSlotFree(nowNanos, Priority.STANDARD) ? 0 : waitNanos(nowNanos, Priority.STANDARD, "");
    int yielding = expectsLive(nowNanos) ? queue(Priority.BATCH).size() : 0;
    return new Load(
        running + waiting - yielding,
        limit.now(),
        wait,
        Math.round(runTimes.nanos(nowNanos)),
        ofExecutor ? runTimes.steadyNanos() : 0);
  }

  /** The number of queued requests. */
  public int waiting() {
    return waiting;
  }

  /** The number of occupied executor slots. */
  public int running() {
    return running;
  }

  /** True if a slot is free and no request of the same or a higher priority is queued. */
  private boolean isSlotFree(long nowNanos, Priority priority) {
    return running < slots(nowNanos, priority)
        && (waiting == 0 || mostUrgentWaiting().compareTo(priority) > 0);
  }

  /**
   * True if pacing allows a start. If not, a request is running, and its end triggers another
   * check.
   */
  private boolean isDue(long nowNanos, Priority priority) {
    return running == 0
        || config.queueCapacity() == 0
        || moreUrgentRate(nowNanos, priority) == 0
        || startLimiter.isDue(nowNanos);
  }

  /** Returns the concurrency limit that applies to a priority. */
  private int slots(long nowNanos, Priority priority) {
    int all = limit.of(nowNanos, priority);
    int slots = moreUrgentRate(nowNanos, priority) > 0 ? all - all / KEPT_FREE : all;
    if (priority != Priority.BATCH || !expectsLive(nowNanos) || limit.needsProbe()) {
      return slots;
    }
    // The executor's limit may be probing above its workers, and such a slot is not really free.
    int certain = ofExecutor ? Math.min(all, config.initialLimit()) : all;
    // With more slots, the share above is kept, and paced runs end often enough.
    return ofExecutor && certain >= KEPT_FREE ? slots : Math.min(slots, Math.max(1, certain - 1));
  }

  private void noteLive(long nowNanos) {
    sawLive = true;
    lastLiveNanos = nowNanos;
  }

  /** Adds up a count of all lanes; 0 if there are none. */
  int sumOfLanes(ToIntFunction<Admission<W>> count) {
    int sum = 0;
    for (Admission<W> lane : lanes) {
      sum += count.applyAsInt(lane);
    }
    return sum;
  }

  private boolean expectsLive(long nowNanos) {
    return sawLive && nowNanos - lastLiveNanos < LIVE_MEMORY_NANOS;
  }

  /** The starts per second of higher priorities, for which room is kept. */
  private double moreUrgentRate(long nowNanos, Priority priority) {
    return ofExecutor ? rates.moreUrgent(nowNanos, priority) : 0;
  }

  private void noteReached() {
    if (running >= limit.now()) {
      limit.onReached();
    }
  }

  private void fillSlots(long nowNanos, Change<W> change) {
    while (waiting > 0) {
      Priority priority = mostUrgentWaiting();
      if (running >= slots(nowNanos, priority) || !isDue(nowNanos, priority)) {
        return;
      }
      Ticket<W> next = queue(priority).poll().orElseThrow();
      onDequeued(next);
      QueueShedder shedder = Objects.requireNonNull(next.shedder);
      long waited = nowNanos - next.queuedNanos;
      if (next.deadlineNanos() - nowNanos <= 0) {
        shedder.onAbandoned(nowNanos, waited);
        next.state = Ticket.State.ENDED;
        change.expired().add(next);
      } else if (isHopeless(nowNanos, next, shedder) && hasOthersQueued(next)) {
        shedder.onShed(nowNanos);
        String why = "the queue is full: it has waited " + waited / 1_000_000 + " ms";
        refuse(next, why, 0, change);
      } else {
        shedder.onStart(nowNanos, waited);
        startCall(nowNanos, next, change);
      }
    }
  }

  /** True under overload if a request's client or its deadline is unlikely to outlast a run. */
  private boolean isHopeless(long nowNanos, Ticket<W> ticket, QueueShedder shedder) {
    return shedder.isStale(nowNanos, nowNanos - ticket.queuedNanos)
        || (shedder.isShedding(nowNanos)
            && ticket.deadlineNanos() - nowNanos
                < (ticket.costNanos > 0 ? ticket.costNanos : Math.round(runTimes.nanos(nowNanos))));
  }

  private Priority mostUrgentWaiting() {
    for (Map.Entry<Priority, ClassQueue<W>> queue : queues.entrySet()) {
      if (queue.getValue().size() > 0) {
        return queue.getKey();
      }
    }
    throw new IllegalStateException("waiting counts " + waiting + ", and the queues are empty");
  }

  /** Starts a request together with the queued requests that can share its call. */
  private void startCall(long nowNanos, Ticket<W> ticket, Change<W> change) {
    List<Ticket<W>> call =
        Stream.concat(Stream.of(ticket), sharing(nowNanos, ticket).stream()).toList();
    ticket.running = call.size();
    running++;
    runTimes.onBusy(nowNanos);
    if (moreUrgentRate(nowNanos, ticket.priority()) > 0) {
      startLimiter.onStart(nowNanos, Math.round(runTimes.nanos(nowNanos) / limit.now()));
    }
    for (Ticket<W> each : call) {
      each.call = call;
      each.state = Ticket.State.RUNNING;
      each.handedNanos = nowNanos;
      rates.onStart(nowNanos, each.priority());
    }
    change.run().add(ticket);
  }

  /** Dequeues requests of the same priority that can be batched with the ticket. */
  private List<Ticket<W>> sharing(long nowNanos, Ticket<W> ticket) {
    Batch batch = ticket.batch();
    if (batch == null || waitingByModel.getOrDefault(ticket.model(), 0) == 0) {
      return List.of();
    }
    int[] rows = {batch.rows()};
    List<Ticket<W>> sharing =
        queue(ticket.priority())
            .pollAll(other -> {
              Batch own = other.batch();
              if (own == null
                  || rows[0] + own.rows() > batch.mostRows()
                  || !own.kind().equals(batch.kind())
                  || other.deadlineNanos() - nowNanos <= 0) {
                return false;
              }
              rows[0] += own.rows();
              return true;
            });
    for (Ticket<W> other : sharing) {
      onDequeued(other);
      Objects.requireNonNull(other.shedder).onStart(nowNanos, nowNanos - other.queuedNanos);
    }
    return sharing;
  }

  private void enqueue(Ticket<W> ticket) {
    ticket.state = Ticket.State.WAITING;
    queue(ticket.priority()).add(ticket);
    waitingByModel.merge(ticket.model(), 1, Integer::sum);
    waiting++;
    costed += Long.signum(ticket.costNanos);
    queuedCostNanos += ticket.costNanos;
  }

  private void onDequeued(Ticket<W> ticket) {
    waiting--;
    costed -= Long.signum(ticket.costNanos);
    queuedCostNanos -= ticket.costNanos;
    if (waitingByModel.merge(ticket.model(), -1, Integer::sum) <= 0) {
      waitingByModel.remove(ticket.model());
    }
  }

  /** Rejects a matching queued request in favour of the ticket; false if none must yield. */
  private boolean displaceQueued(
      long nowNanos, Ticket<W> ticket, Predicate<Ticket<W>> filter, Change<W> change) {
    for (Priority other : LEAST_URGENT_FIRST) {
      int order = other.compareTo(ticket.priority());
      if (order < 0) {
        return false;
      }
      // Within a priority, the victim's tenant must not end up with the shorter queue.
      int moreThan = order > 0 ? 0 : queue(other).waiting(ticket.tenant()) + 1;
      Optional<Ticket<W>> last = queue(other).pollNewestOfLongest(moreThan, filter);
      if (last.isPresent()) {
        onDequeued(last.get());
        String who = order > 0 ? "more urgent request" : "request of a tenant with fewer waiting";
        long wait = waitNanos(nowNanos, other, last.get().tenant());
        refuse(last.get(), "a " + who + " took its place", wait, change);
        return true;
      }
    }
    return false;
  }

  private ClassQueue<W> queue(Priority priority) {
    return Objects.requireNonNull(queues.get(priority));
  }

  /** Rejects a request. The entry node spreads the retries, with {@link RetryHints}. */
  private void refuse(Ticket<W> ticket, String why, long waitNanos, Change<W> change) {
    ticket.state = Ticket.State.ENDED;
    long retry = Math.max(MIN_RETRY_NANOS, Math.min(MAX_RETRY_NANOS, waitNanos));
    change.refused().add(new Refused<>(ticket, why, retry));
  }

  /** Estimates the queue time of a new request. */
  private long waitNanos(long nowNanos, Priority priority, String tenant) {
    int ahead = queue(priority).ahead(tenant);
    for (Priority other : Priority.values()) {
      if (other.compareTo(priority) < 0) {
        ahead += queue(other).size();
      }
    }
    double meanNanos = costed == 0 ? runTimes.nanos(nowNanos) : (double) queuedCostNanos / costed;
    double perRequest = meanNanos / limit.now();
    // Higher-priority requests keep arriving at their current rate and overtake this one.
    double urgent = moreUrgentRate(nowNanos, priority) * perRequest / NANOS_PER_SECOND;
    return Math.round((ahead + 1) * perRequest / Math.max(LEAST_SHARE, 1 - urgent));
  }
}
