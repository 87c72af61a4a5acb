// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.share;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Decides which rows of one request go to which holder, and when.
 *
 * <p>A division in advance would wait for the holder whose speed was guessed worst. Each holder
 * therefore has two parts at a time, one that runs and one that hides the round trip. It gets the
 * next when one returns, so a fast machine takes more.
 *
 * <p>A part takes a third of the time that is left, and at most half a second. Parts thus shrink
 * towards the end, and all holders finish together (C. Polychronopoulos, D. Kuck, "Guided
 * Self-Scheduling", 1987). A holder gets nothing if the others would finish everything sooner. Once
 * no rows wait, an idle holder repeats a part that is far behind.
 *
 * <p>Has no clock and no IO. Not thread-safe.
 */
public final class SharePlan {
  private static final int PARTS_PER_HOLDER = 2;
  private static final int PARTS_PER_REST = 3;
  private static final int REMEMBERED_PARTS = 4;

  /** Sending a part costs a few milliseconds, which should stay small beside it. */
  private static final double MIN_PART_NANOS = 30e6;

  private static final double MAX_PART_NANOS = 500e6;

  /** A part is repeated if that is this many times as fast, and saves at least this time. */
  private static final int REPEAT_RATIO = 3;

  private static final double MIN_REPEAT_GAIN_NANOS = 100e6;

  /**
   * A holder that may take parts now.
   *
   * @param delayNanos the round trip to it
   * @param nanosPerWork its expected speed, until it has answered a part of this request
   * @param slots the rows that it can run at once
   */
  public record Offer(NodeId holder, long delayNanos, double nanosPerWork, int slots) {}

  /** The rows from {@code from} to before {@code to}, at one holder. */
  public record Part(NodeId holder, int from, int to) {}

  /** The work of all rows before each index. */
  private final long[] workBefore;

  /** The ranges of rows that no holder has, as their ends by their starts. */
  private final NavigableMap<Integer, Integer> waiting = new TreeMap<>();

  private final Map<NodeId, Holder> holders = new TreeMap<>();
  private double waitingNanos;

  /** Creates the plan for rows that each have a work of at least 1. */
  public SharePlan(long[] work) {
    workBefore = new long[work.length + 1];
    for (int row = 0; row < work.length; row++) {
      workBefore[row + 1] = workBefore[row] + work[row];
    }
    waiting.put(0, work.length);
  }

  /** Returns the parts to send now. Call it after each end of a part, and a few times a second. */
  public List<Part> assign(long nowNanos, List<Offer> offers) {
    List<Holder> offered = new ArrayList<>();
    for (Offer offer : offers) {
      Holder holder = holders.computeIfAbsent(offer.holder(), first -> new Holder(offer));
      holder.offer = offer;
      offered.add(holder);
    }
    holders.values().forEach(holder -> holder.estimateSpeed(nowNanos));
    offered.sort(Comparator.comparingDouble(holder -> holder.nanosPerWork));
    List<Part> parts = new ArrayList<>();
    for (int depth = 0; depth < PARTS_PER_HOLDER; depth++) {
      for (Holder holder : offered) {
        if (holder.running.size() == depth) {
          Optional<Part> next = waiting.isEmpty() ? findRepeat(holder) : takeRows(holder, offered);
          next.ifPresent(part -> holder.start(nowNanos, part));
          next.ifPresent(parts::add);
        }
      }
    }
    return parts;
  }

  private Optional<Part> takeRows(Holder holder, List<Holder> offered) {
    waitingNanos = waitingWork() / speedOf(offered);
    double fairNanos = Math.max(MIN_PART_NANOS, waitingNanos / PARTS_PER_REST);
    double mostNanos = Math.max(MAX_PART_NANOS, 2.0 * holder.offer.delayNanos());
    int from = waiting.firstKey();
    int end = waiting.firstEntry().getValue();
    int to = from + 1;
    while (to < end) {
      double nanos = work(from, to + 1) * holder.nanosPerWork;
      boolean fillsSlots = PARTS_PER_HOLDER * (to - from) >= holder.offer.slots();
      if (nanos > fairNanos || (nanos > mostNanos && fillsSlots)) {
        break;
      }
      to++;
    }
    if (!shortensTheRequest(holder, work(from, to), offered)) {
      return Optional.empty();
    }
    waiting.remove(from);
    if (to < end) {
      waiting.put(to, end);
    }
    return Optional.of(new Part(holder.offer.holder(), from, to));
  }

  /** The last holder passes if no other has taken anything, so the request never stands still. */
  private boolean shortensTheRequest(Holder holder, long work, List<Holder> offered) {
    List<Holder> others = offered.stream().filter(other -> !other.equals(holder)).toList();
    if (others.isEmpty()) {
      return true;
    }
    long theirWork = waitingWork() + others.stream().mapToLong(Holder::runningWork).sum();
    double allNanos =
        theirWork / speedOf(others)
            + others.stream().mapToLong(other -> other.offer.delayNanos()).min().orElseThrow();
    double partNanos =
        others.stream().mapToDouble(other -> other.finishNanos(work)).min().orElseThrow();
    return holder.finishNanos(work) <= Math.max(allNanos, partNanos)
        || (isIdle() && holder.equals(offered.get(offered.size() - 1)));
  }

  private Optional<Part> findRepeat(Holder idle) {
    return running()
        .filter(part -> idle.running.isEmpty() && isFarBehind(part, idle))
        .findFirst()
        .map(part -> new Part(idle.offer.holder(), part.from(), part.to()));
  }

  private boolean isFarBehind(Part part, Holder idle) {
    double limitNanos =
        REPEAT_RATIO * idle.finishNanos(work(part.from(), part.to())) + MIN_REPEAT_GAIN_NANOS;
    return copiesOf(part).stream().allMatch(copy -> holderOf(copy).finishNanos(0) > limitNanos);
  }

  /** Records the answer of a running part. Returns its other copies, which are to be cancelled. */
  public List<Part> onAnswer(long nowNanos, Part part) {
    holderOf(part).end(nowNanos, part);
    List<Part> copies = copiesOf(part);
    copies.forEach(copy -> holderOf(copy).running.remove(copy));
    return copies;
  }

  /** Records the failure of a running part. Its rows wait again, unless a copy of it runs. */
  public void onFailure(Part part) {
    holderOf(part).running.remove(part);
    if (copiesOf(part).isEmpty()) {
      waiting.put(part.from(), part.to());
    }
  }

  /** True if no part runs. */
  public boolean isIdle() {
    return running().findAny().isEmpty();
  }

  /** True if all rows are answered. */
  public boolean isComplete() {
    return waiting.isEmpty() && isIdle();
  }

  /** Returns the time that the present holders need for the rows that wait. */
  public long waitingNanos() {
    return (long) waitingNanos;
  }

  private long work(int from, int to) {
    return workBefore[to] - workBefore[from];
  }

  private long waitingWork() {
    return waiting.entrySet().stream()
        .mapToLong(rows -> work(rows.getKey(), rows.getValue()))
        .sum();
  }

  private static double speedOf(List<Holder> some) {
    return some.stream().mapToDouble(holder -> 1 / holder.nanosPerWork).sum();
  }

  private Stream<Part> running() {
    return holders.values().stream().flatMap(holder -> holder.running.stream());
  }

  private List<Part> copiesOf(Part part) {
    return running().filter(other -> other.from() == part.from()).toList();
  }

  private Holder holderOf(Part part) {
    return Objects.requireNonNull(holders.get(part.holder()));
  }

  /** The parts of one holder, and the speed that it has shown. */
  private final class Holder {
    final List<Part> running = new ArrayList<>(PARTS_PER_HOLDER);
    Offer offer;
    double nanosPerWork;
    long doneWork;
    long busyNanos;

    /** The time from which its next answer is under way. */
    long progressNanos;

    Holder(Offer offer) {
      this.offer = offer;
      this.nanosPerWork = offer.nanosPerWork();
    }

    /** A silent holder counts as ever slower, so that others take over its rows. */
    void estimateSpeed(long nowNanos) {
      if (!running.isEmpty()) {
        nanosPerWork = Math.max(nanosPerWork, (double) (nowNanos - progressNanos) / runningWork());
      }
    }

    long runningWork() {
      return running.stream().mapToLong(part -> work(part.from(), part.to())).sum();
    }

    double finishNanos(long moreWork) {
      return offer.delayNanos() + (runningWork() + moreWork) * nanosPerWork;
    }

    void start(long nowNanos, Part part) {
      if (running.isEmpty()) {
        progressNanos = nowNanos;
      }
      running.add(part);
    }

    void end(long nowNanos, Part part) {
      running.remove(part);
      // Older parts fade, because the first may have waited for a load.
      busyNanos += nowNanos - progressNanos - busyNanos / REMEMBERED_PARTS;
      doneWork += work(part.from(), part.to()) - doneWork / REMEMBERED_PARTS;
      progressNanos = nowNanos;
      nanosPerWork = Math.max(1, (double) busyNanos / doneWork);
    }
  }
}
