// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.admission.Admission.Change;
import java.util.ArrayList;
import java.util.List;

/**
 * Admits the executor's requests in lanes, by their size.
 *
 * <p>A document keeps its slot for seconds. In one queue, a search query would wait for that slot,
 * or be rejected because of the documents' run time. Each size therefore has an {@link Admission}
 * of its own: requests of one part, of up to 8, 64 and 512 parts, and larger ones. The executor
 * shares its cores among the parts of all admitted requests. The lanes share one bound on the
 * queue.
 *
 * <p>Not thread-safe.
 *
 * @param <W> the driver's representation of a request
 */
public final class AdmissionLanes<W> {
  private static final int LANES = 5;

  /** The requests of a lane differ in size by at most this factor. */
  private static final int SIZE_FACTOR = 8;

  private final List<Admission<W>> lanes = new ArrayList<>();

  /** The times of all lanes, for routers that do not know the cost of a request. */
  private final RunTimes runTimes = new RunTimes();

  /** Creates idle lanes. */
  public AdmissionLanes(AdmissionConfig config) {
    int workers = config.initialLimit();
    // With a worker for each request, a late start means a busy processor. A lower limit would not
    // shorten that wait, so it would fall to 1.
    SlotLimit ofShort = new ConcurrencyLimit(workers, workers, config.maxLimit());
    lanes.add(new Admission<>(config, ofShort, true, lanes));
    // No request displaces one of another lane, so long ones leave a quarter of the queue.
    AdmissionConfig ofLong =
        new AdmissionConfig(workers, workers, config.queueCapacity() - config.queueCapacity() / 4);
    while (lanes.size() < LANES) {
      // A request in parts starts at once and waits later, so its start shows no free capacity.
      lanes.add(new Admission<>(ofLong, () -> workers, true, lanes));
    }
  }

  /** As {@link Admission#offer}, for a request of about that many parts. */
  public Change<W> offer(long nowNanos, Ticket<W> ticket, long parts) {
    for (long most = 1; parts > most && ticket.lane < LANES - 1; most *= SIZE_FACTOR) {
      ticket.lane++;
    }
    Change<W> change = lanes.get(ticket.lane).offer(nowNanos, ticket);
    if (!change.run().isEmpty()) {
      runTimes.onBusy(nowNanos);
    }
    return change;
  }

  /** As {@link Admission#onEnd}. */
  public Change<W> onEnd(long nowNanos, Ticket<W> ticket, long ranNanos) {
    if (ranNanos >= 0) {
      runTimes.add(ranNanos / ticket.call.size());
    }
    Admission<W> lane = lanes.get(ticket.lane);
    Change<W> change = lane.onEnd(nowNanos, ticket, ranNanos);
    if (lane.sumOfLanes(Admission::running) == 0) {
      runTimes.onIdle(nowNanos);
    }
    return change;
  }

  /** As {@link Admission#cancel}. */
  public boolean cancel(long nowNanos, Ticket<W> ticket) {
    return lanes.get(ticket.lane).cancel(nowNanos, ticket);
  }

  /** Returns the requests of all lanes, and the longest wait in any. */
  public Load load(long nowNanos) {
    Load first = lanes.get(0).load(nowNanos);
    int inFlight = first.inFlight();
    long queueNanos = first.queueNanos();
    for (int i = 1; i < LANES; i++) {
      if (lanes.get(i).running() > 0) {
        Load load = lanes.get(i).load(nowNanos);
        inFlight += load.inFlight();
        queueNanos = Math.max(queueNanos, load.queueNanos());
      }
    }
    return new Load(
        inFlight,
        first.limit(),
        queueNanos,
        Math.round(runTimes.nanos(nowNanos)),
        runTimes.steadyNanos());
  }

  /** Returns the queue time of a request of one part. */
  public long shortQueueNanos(long nowNanos) {
    return lanes.get(0).load(nowNanos).queueNanos();
  }

  /** The number of queued requests. */
  public int waiting() {
    return lanes.get(0).sumOfLanes(Admission::waiting);
  }
}
