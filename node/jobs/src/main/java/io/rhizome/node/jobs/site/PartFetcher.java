// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobVectors;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.block.ResultBuffer;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Fetches the results of offloaded parts slice by slice, so a link failure loses no completed
 * slice. A part's claim is renewed while its execution or transfer makes progress. Otherwise the
 * lease expires and the part runs locally. Blocks. Not thread-safe.
 */
final class PartFetcher {
  private static final long RENEW_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final OtherSites sites;
  private final ResultWriter answers;
  private final LongSupplier nanoTime;
  private final Map<Offload, Renewal> renewed = new TreeMap<>();

  /** The time and progress at a part's last renewal. */
  private record Renewal(long atNanos, int progress) {}

  PartFetcher(OtherSites sites, ResultWriter answers, LongSupplier nanoTime) {
    this.sites = sites;
    this.answers = answers;
    this.nanoTime = nanoTime;
  }

  /**
   * Stores the results of the slices that the remote site has finished.
   *
   * @param done the number of finished items in the whole part
   */
  void fetch(OffloadedPart part, int done, PartCharges charges) throws JobException, IOException {
    renew(part, done);
    if (done <= part.fetched()) {
      return;
    }
    List<Integer> left = part.left();
    int from = 0;
    for (int i = 1; i <= left.size(); i++) {
      if (i == left.size() || left.get(i) != left.get(i - 1) + 1) {
        fetch(
            part,
            done,
            charges,
            part.job().slice(left.get(from)),
            part.job().slice(left.get(i - 1)));
        from = i;
      }
    }
  }

  /** Fetches an inclusive range of slices. */
  private void fetch(OffloadedPart part, int done, PartCharges charges, Slice from, Slice to)
      throws JobException, IOException {
    Offload there = part.to();
    int base = there.first(part.job());
    int next = from.first();
    int end = to.first() + to.count();
    Slice slice = from;
    ResultBuffer collected = answers.bufferOf(part.store(), slice);
    JobVectors vectors = answers.vectorsOf(part.store(), part.job());
    while (next < end) {
      List<ItemResult> some =
          sites.results(there.site(), there.job(), part.job().spec(), next - base, end - next);
      if (some.isEmpty()) {
        return;
      }
      for (ItemResult theirs : some) {
        int item = theirs.item() + base;
        if (item < next || item >= end) {
          throw new IOException(
              "the site sent the result of item " + item + "; expected item " + next);
        }
        next = item + 1;
        charges.onResult(theirs);
        if (item >= slice.first() + slice.count()) {
          // The results of an incomplete slice are fetched again later.
          slice = part.job().sliceOf(item);
          collected = answers.bufferOf(part.store(), slice);
        }
        collect(item, theirs, vectors, collected);
        if (collected.size() == slice.count()) {
          List<ItemResult> all = collected.toStore();
          charges.onSlice(all);
          part.finish(slice, all);
        }
      }
      renew(part, done);
    }
  }

  /** Adds a remote result, which becomes an error if its vectors do not fit the job's. */
  private static void collect(
      int item, ItemResult theirs, JobVectors vectors, ResultBuffer collected)
      throws JobException, IOException {
    Optional<String> error =
        theirs.failed() ? Optional.of(theirs.error()) : vectors.checkResponse(theirs.value());
    if (error.isPresent()) {
      collected.addError(item, error.get());
    } else {
      collected.addAnswer(item, theirs.value());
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
