// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Fetches what other sites made of parts of this site's jobs, slice by slice: where the link breaks
 * what came before is kept. A part's claim is renewed as long as it gets on, there or on its way
 * back; another goes home once its lease is over. One thread; blocks.
 */
final class PartFetcher {
  private static final long RENEW_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final OtherSites sites;
  private final ResultWriter answers;
  private final LongSupplier nanoTime;
  private final Map<Offload, Renewal> renewed = new TreeMap<>();

  /** When a part's claim was renewed last, and how far it was then. */
  private record Renewal(long atNanos, int progress) {}

  /** From these sites, by a clock such as {@link System#nanoTime}. */
  PartFetcher(OtherSites sites, ResultWriter answers, LongSupplier nanoTime) {
    this.sites = sites;
    this.answers = answers;
    this.nanoTime = nanoTime;
  }

  /**
   * Keeps the results of slices that are done there.
   *
   * @param done how many of the whole part's items are
   */
  void fetch(OffloadedPart part, int done) throws JobException, IOException {
    renew(part, done);
    if (done <= part.fetched()) {
      return;
    }
    List<Integer> left = part.left();
    int from = 0;
    for (int i = 1; i <= left.size(); i++) {
      if (i == left.size() || left.get(i) != left.get(i - 1) + 1) {
        fetch(part, done, part.job().slice(left.get(from)), part.job().slice(left.get(i - 1)));
        from = i;
      }
    }
  }

  /** The same of the slices from one to another. */
  private void fetch(OffloadedPart part, int done, Slice from, Slice to)
      throws JobException, IOException {
    Offload there = part.to();
    int base = there.first(part.job());
    int next = from.first();
    int end = to.first() + to.count();
    List<ItemResult> slice = new ArrayList<>();
    while (next < end) {
      List<ItemResult> some = sites.results(there.site(), there.job(), next - base, end - next);
      if (some.isEmpty()) {
        return;
      }
      for (ItemResult theirs : some) {
        int item = theirs.item() + base;
        if (item < next || item >= end) {
          throw new IOException("it sent the result of item " + item + " for that of " + next);
        }
        next = item + 1;
        take(part, own(part, item, theirs), slice);
      }
      renew(part, done);
    }
  }

  /** This site's result of an item; a large answer is kept by then. */
  private ItemResult own(OffloadedPart part, int item, ItemResult theirs)
      throws JobException, IOException {
    return theirs.failed()
        ? new ItemResult(item, ItemResult.Kind.ERROR, theirs.value())
        : answers.kept(part.store(), part.job(), item, theirs.value());
  }

  /**
   * Takes the next result.
   *
   * @param taken those of the same slice that came before; of another they are dropped
   */
  private static void take(OffloadedPart part, ItemResult result, List<ItemResult> taken)
      throws JobException {
    Slice slice = part.job().sliceOf(result.item());
    taken.removeIf(earlier -> earlier.item() < slice.first());
    taken.add(result);
    if (taken.size() == slice.count()) {
      part.finish(slice, List.copyOf(taken));
    }
  }

  private void renew(OffloadedPart part, int done) throws JobException {
    long now = nanoTime.getAsLong();
    int progress = done + part.fetched();
    Renewal last = renewed.get(part.to());
    if (last == null || (now - last.atNanos() >= RENEW_NANOS && progress > last.progress())) {
      part.renew();
      renewed.put(part.to(), new Renewal(now, progress));
    }
  }

  /** Forgets all other parts. */
  void retain(Collection<Offload> parts) {
    renewed.keySet().retainAll(parts);
  }
}
